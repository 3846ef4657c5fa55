// Sends HTTP requests at a fixed rate, and counts those that fail.
#pragma once

#include <netinet/in.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

// The addresses of "HOST:PORT"; none if it has none.
std::vector<sockaddr_in> Resolve(const std::string& target);

struct LoadOptions {
  std::vector<sockaddr_in> targets;   // in turn
  std::string lookup;                 // if not empty, each connection resolves this in their place
  int rate = 1000;                    // requests a second
  std::chrono::seconds duration{10};  // or until SIGTERM
  int per_connection = 1;             // requests
  std::size_t most_at_once = 2000;    // requests without an answer; further ones are late
  std::chrono::seconds patience{5};   // an answer that takes longer is a failure
};

struct LoadResult {
  std::chrono::duration<double> duration{};
  std::uint64_t answered = 0;
  std::uint64_t late = 0;                         // were sent later than the rate says
  std::map<std::string, std::uint64_t> failures;  // by reason
  std::map<std::string, std::uint64_t> servers;   // by the names that they give
  std::map<std::string, std::uint64_t> clients;   // by the addresses that servers saw
  std::vector<std::uint32_t> microseconds;        // of each answer
};

// Prints failures as they come, with the time since the start.
LoadResult SendLoad(const LoadOptions& options);
