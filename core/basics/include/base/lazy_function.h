// Defines a function of a shared library, so that a program loads that library at the first call
// and not at its start. If the program calls a function that it does not define so, the linker adds
// the library again.
#pragma once

#include <dlfcn.h>
#include <unistd.h>

#include <cstdio>

namespace swarm::base {

struct Symbol {
  const char* library;
  const char* name;
};

inline void* FindSymbol(const Symbol& symbol) {
  void* library = dlopen(symbol.library, RTLD_LAZY);
  if (void* found = library != nullptr ? dlsym(library, symbol.name) : nullptr) return found;
  std::fprintf(stderr, "Error: %s\ninstall the package that has %s\n", dlerror(), symbol.library);
  _exit(1);
}

template <const Symbol& kSymbol, class Signature>
struct Lazy;

template <const Symbol& kSymbol, class Returned, class... Parameters>
struct Lazy<kSymbol, Returned(Parameters...)> {
  static Returned Call(Parameters... arguments) {
    static auto* const kFunction =
        reinterpret_cast<Returned (*)(Parameters...)>(FindSymbol(kSymbol));
    return kFunction(arguments...);
  }
};

}  // namespace swarm::base

// An indirect function can be defined by its type alone.
// NOLINTBEGIN(bugprone-macro-parentheses): g++ warns of parentheses around a declared name.
#define SWARM_LAZY(library, name)                                   \
  constexpr swarm::base::Symbol kSymbol_##name{library, #name};     \
  extern "C" decltype(name)* Resolve_##name() {                     \
    return swarm::base::Lazy<kSymbol_##name, decltype(name)>::Call; \
  }                                                                 \
  extern "C" decltype(name) name __attribute__((ifunc("Resolve_" #name)))
// NOLINTEND(bugprone-macro-parentheses)
