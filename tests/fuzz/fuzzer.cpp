// A libFuzzer target for one parser. Without arguments other than flags, its corpus is the folder
// corpus/PARSER, which begins with the parser's seeds and grows from run to run.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>

#include "parsers.h"

namespace {

const swarm::fuzz::Parser& TheParser() {
  const auto& all = swarm::fuzz::Parsers();
  static const std::size_t index =
      std::find_if(all.begin(), all.end(),
                   [](auto& one) { return one.name == SWARM_FUZZ_PARSER; }) -
      all.begin();
  return all.at(index);
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  static std::vector<char*> arguments(*argv, *argv + *argc);
  if (std::any_of(arguments.begin() + 1, arguments.end(), [](char* word) { return *word != '-'; }))
    return 0;
  static std::string corpus = "corpus/" SWARM_FUZZ_PARSER;
  std::filesystem::create_directories(corpus);
  int number = 0;
  for (const std::string& seed : TheParser().seeds)
    std::ofstream(corpus + "/seed-" + std::to_string(++number), std::ios::binary) << seed;
  arguments.insert(arguments.end(), {corpus.data(), nullptr});
  ++*argc;
  *argv = arguments.data();
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  TheParser().run({reinterpret_cast<const char*>(data), size});
  return 0;
}
