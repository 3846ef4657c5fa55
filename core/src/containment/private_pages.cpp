#include "containment/private_pages.h"

#include <sys/mman.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

namespace swarm::containment {
namespace {

struct Mapping {
  char* begin;
  char* end;
  int protection;
};

std::vector<Mapping> ReadableMappingsOf(const std::string& path) {
  std::vector<Mapping> out;
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    if (!line.ends_with(" " + path)) continue;
    void* begin = nullptr;
    void* end = nullptr;
    char dash = 0;
    std::string rights;  // the mapping's permissions, such as "r-xp"
    std::istringstream(line) >> begin >> dash >> end >> rights;
    if (rights.size() < 3 || rights[0] != 'r') continue;
    out.push_back(
        {static_cast<char*>(begin), static_cast<char*>(end),
         PROT_READ | (rights[1] == 'w' ? PROT_WRITE : 0) | (rights[2] == 'x' ? PROT_EXEC : 0)});
  }
  return out;
}

// The data of a plugin may have zones that AddressSanitizer forbids to read.
[[gnu::no_sanitize_address]] void CopyBytes(const Mapping& from, char* to) {
  for (const volatile char* next = from.begin; next != from.end; ++next) *to++ = *next;
}

}  // namespace

void MakePagesPrivate(const std::string& file) {
  std::error_code error;
  const std::string path = std::filesystem::canonical(file, error);
  if (error) return;
  for (const Mapping& mapping : ReadableMappingsOf(path)) {
    const auto size = static_cast<std::size_t>(mapping.end - mapping.begin);
    void* copy = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (copy == MAP_FAILED) continue;
    auto* bytes = static_cast<char*>(copy);
    CopyBytes(mapping, bytes);
    __builtin___clear_cache(bytes, bytes + size);
    if (mprotect(copy, size, mapping.protection) != 0 ||
        mremap(copy, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, mapping.begin) == MAP_FAILED)
      munmap(copy, size);
  }
}

}  // namespace swarm::containment
