// Names of threads, for `top -H` and debuggers.
#pragma once

#include <pthread.h>

#include <string>

namespace skald::actors {

/// Names the calling thread. Linux keeps 15 characters.
inline void name_thread(const std::string& name) {
  pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
}

}  // namespace skald::actors
