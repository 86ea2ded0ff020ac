#include "tools/skald/program.h"

int main(int argc, char** argv) { return skald::tools::run_program(argc, argv); }
