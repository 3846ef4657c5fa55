// Sends requests to published ports and virtual IPs while a service is changed. Reports which
// requests failed, which tasks answered, and which client addresses the tasks saw.
//
//   requests-bench serve PORT [NAME]
//   requests-bench send HOST:PORT... [--rate N] [--seconds N] [--per-connection N] [--at-once N]
//                       [--lookup]
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "load.h"
#include "server.h"

namespace {

constexpr const char* kUsage =
    "usage: requests-bench serve PORT [NAME]\n"
    "       requests-bench send HOST:PORT... [--rate N] [--seconds N] [--per-connection N]\n"
    "                           [--at-once N] [--lookup]\n";

void PrintCounts(const char* title, const std::map<std::string, std::uint64_t>& counts) {
  std::printf("%s\n", title);
  for (const auto& [name, count] : counts) {
    std::printf("  %10llu  %s\n", static_cast<unsigned long long>(count), name.c_str());
  }
}

int Print(LoadResult result) {
  std::uint64_t failed = 0;
  for (const auto& [reason, count] : result.failures) failed += count;
  std::printf("answered %llu (%llu a second), failed %llu, late %llu\n",
              static_cast<unsigned long long>(result.answered),
              static_cast<unsigned long long>(static_cast<double>(result.answered) /
                                              result.duration.count()),
              static_cast<unsigned long long>(failed),
              static_cast<unsigned long long>(result.late));
  std::ranges::sort(result.microseconds);
  if (!result.microseconds.empty()) {
    const auto at = [&](double part) {
      const auto last = static_cast<double>(result.microseconds.size() - 1);
      return result.microseconds[static_cast<std::size_t>(part * last)] / 1000.0;
    };
    std::printf("milliseconds: median %.3f, 99%% %.3f, longest %.2f\n", at(0.5), at(0.99), at(1));
  }
  if (failed != 0) PrintCounts("failures", result.failures);
  PrintCounts("servers", result.servers);
  PrintCounts("clients, as servers saw them", result.clients);
  return failed == 0 ? 0 : 1;
}

int Send(const std::vector<std::string>& arguments) {
  LoadOptions options;
  bool lookup = false;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument == "--lookup") {
      lookup = true;
      continue;
    }
    if (argument.starts_with("--")) {
      const int value = i + 1 < arguments.size() ? std::atoi(arguments[++i].c_str()) : 0;
      if (value <= 0) return std::fputs(kUsage, stderr), 2;
      if (argument == "--rate") {
        options.rate = value;
      } else if (argument == "--seconds") {
        options.duration = std::chrono::seconds(value);
      } else if (argument == "--per-connection") {
        options.per_connection = value;
      } else if (argument == "--at-once") {
        options.max_in_flight = static_cast<std::size_t>(value);
      } else {
        return std::fputs(kUsage, stderr), 2;
      }
      continue;
    }
    const auto addresses = Resolve(argument);
    if (addresses.empty()) {
      std::fprintf(stderr, "cannot resolve %s; name a host and a port, as in 127.0.0.1:8080\n",
                   argument.c_str());
      return 2;
    }
    options.targets.push_back(addresses.front());
    options.lookup = argument;
  }
  if (options.targets.empty() || (lookup && options.targets.size() > 1)) {
    return std::fputs(kUsage, stderr), 2;
  }
  if (!lookup) options.lookup.clear();
  return Print(SendLoad(options));
}

}  // namespace

int main(int count, char** values) {
  const std::vector<std::string> arguments(values + 1, values + count);
  if (arguments.size() >= 2 && arguments[0] == "send")
    return Send({arguments.begin() + 1, arguments.end()});
  if (arguments.size() >= 2 && arguments.size() <= 3 && arguments[0] == "serve") {
    std::array<char, 65> host{};
    gethostname(host.data(), host.size() - 1);
    const int port = std::atoi(arguments[1].c_str());
    if (port > 0 && port < 65536)
      return Serve(static_cast<std::uint16_t>(port),
                   arguments.size() == 3 ? arguments[2] : host.data());
  }
  return std::fputs(kUsage, stderr), 2;
}
