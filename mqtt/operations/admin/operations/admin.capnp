# Questions of operators and their answers: between nodes, and from `skald ctl` and `skald console`.
#
# All of them are made of named values, so a new question or field needs no change here. A reader
# ignores the names that it does not know, and keeps its defaults for those that are missing. That
# is how two releases understand each other, as long as a name keeps its type and its meaning.
@0xc5678ae5fb7cb6d9;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("skald::admin::schema");

struct Value {
  name @0 :Data;          # parameter or field name; empty in a list
  number @1 :UInt64;      # also an id, the bits of a double, and false or true as 0 or 1
  bytes @2 :Data;
  items @3 :List(Value);  # the elements of a list, or the fields of a record
}

struct Question {
  name @0 :Data;  # the name in the question's descriptor
  parameters @1 :List(Value);
}

struct Answer {
  union {
    refused @0 :Data;  # the reason
    done @1 :Data;     # the command's result, as text
    record @2 :Value;  # the question's descriptor defines its type
  }
}
