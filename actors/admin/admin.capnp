# Questions of operators and their answers: between nodes, and from `skald ctl` and `skald console`.
#
# All of them are made of named values, so a new question or field needs no change here. A reader
# ignores the names that it does not know, and keeps its defaults for those that are missing. That
# is how two releases understand each other, as long as a name keeps its type and its meaning.
@0xc5678ae5fb7cb6d9;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("skald::admin::schema");

struct Value {
  name @0 :Data;          # of a parameter or of a field; empty in a list
  number @1 :UInt64;      # also an id, and false or true as 0 or 1
  bytes @2 :Data;
  items @3 :List(Value);  # of a list, or the fields of a record
}

struct Question {
  name @0 :Data;  # of its descriptor
  parameters @1 :List(Value);
}

struct Answer {
  union {
    refused @0 :Data;  # the reason
    done @1 :Data;     # what follows from the command
    record @2 :Value;  # of the kind that the question's descriptor names
  }
}
