"""field_comments.py OUTPUT DEPFILE: writes the C++ source for field_comments.h."""
import json
import pathlib
import re
import sys

FOLDER = "mqtt/operations/admin/operations"
RECORD = re.compile(r"^struct (\w+) \{\n((?:(?: .*)?\n)*?)  SKALD_RECORD", re.M)
FIELD = re.compile(r"((?:^  /// .*\n)*)^  [\w:<>]+\s+(\w+)(?: =[^;]+|\{\})?;((?:\s*///< .*)*)",
                   re.M)
LISTED = re.compile(r'[Oo]ne of ((?:"[^"]*"(?: \(.*?\))?(?:,? or |, )?)+)')
NAMED = re.compile(r"\. One of ([\w:()]+)\.?$")


def row(record, field, comment):
    text, words = " ".join(re.sub("///<?", "", comment).split()), ""
    if named := NAMED.search(text):
        text, words = text[:named.start()], f"std::begin({named[1]}), std::end({named[1]})"
    elif listed := LISTED.search(text):
        words = ", ".join(word + "sv" for word in re.findall('"[^"]*"', listed[1]))
    return f'  {{"{record}", "{field}", {json.dumps(text)}, {{{words}}}}},\n'


def main(output, depfile):
    headers = sorted((pathlib.Path(__file__).resolve().parents[3] / FOLDER).glob("*.h"))
    includes, rows = '#include "mqtt/operations/api/field_comments.h"\n', ""
    for header in headers:
        own = "".join(row(record, field, above + behind)
                      for record, body in RECORD.findall(header.read_text("utf-8"))
                      for above, field, behind in FIELD.findall(body))
        if "std::begin(" in own:
            includes += f'#include "{FOLDER}/{header.name}"\n'
        rows += own
    pathlib.Path(output).write_text(
        f"{includes}std::vector<skald::api::FieldComment> skald::api::field_comments() {{\n"
        f"using namespace admin;\nusing namespace std::literals;\nreturn {{\n{rows}}};\n}}\n",
        "utf-8")
    paths = " ".join(str(one).replace(" ", "\\ ") for one in headers)
    pathlib.Path(depfile).write_text(f"{output}: {paths}\n", "utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
