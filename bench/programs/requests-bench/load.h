// Sends HTTP requests at a fixed rate, and counts those that fail.
#pragma once

#include <netinet/in.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

// Returns the addresses of "HOST:PORT", or an empty list.
std::vector<sockaddr_in> Resolve(const std::string& target);

struct LoadOptions {
  std::vector<sockaddr_in> targets;  // used in turn
  std::string lookup;  // if set, each connection resolves this name instead of using `targets`
  int rate = 1000;     // requests a second
  // The load ends after this time, or earlier on SIGTERM.
  std::chrono::seconds duration{10};
  int per_connection = 1;                  // requests per connection
  std::size_t max_in_flight = 2000;        // the limit of unanswered requests; more are delayed
  std::chrono::seconds answer_timeout{5};  // an answer that takes longer is a failure
};

struct LoadResult {
  std::chrono::duration<double> duration{};
  std::uint64_t answered = 0;
  std::uint64_t late = 0;                         // requests that were sent behind schedule
  std::map<std::string, std::uint64_t> failures;  // by reason
  // The number of answers, by the server's name.
  std::map<std::string, std::uint64_t> servers;
  // Answers, by the client address that the server saw.
  std::map<std::string, std::uint64_t> clients;
  std::vector<std::uint32_t> microseconds;  // the latency of each answered request
};

// Prints failures as they come, with the time since the start.
LoadResult SendLoad(const LoadOptions& options);
