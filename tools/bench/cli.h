// The command line of `skald bench`.
#pragma once

namespace skald::bench {

/// Runs `skald bench`. argv[0] is the name of the subcommand. Returns the exit code: 0 if all
/// checks passed, 1 if one failed, 2 if the arguments are wrong or the run could not take place.
int bench_main(int argc, char** argv);

}  // namespace skald::bench
