// The real server and routes of Docker's API, with stand-ins for everything behind them: a control
// API that has one object of each kind, two engines, and registries that are never reached.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::dockerapi::test {

// What came over the connection.
struct Response {
  int status = 0;  // 0: nothing that looks like HTTP
  std::string head;
  std::string body;  // with the framing of its chunks

  bool ended_in_order() const { return body.ends_with("\r\n0\r\n\r\n") || body == "0\r\n\r\n"; }
};

// Every object of the cluster and of the engine db7 is called "web". The engine db8 has none.
class ApiRig {
 public:
  ApiRig();
  ~ApiRig();

  // Undoes what the following functions and earlier requests have changed.
  void Reset();
  // How many engines the pool has: 0 to 2.
  void SetEngines(std::size_t count);
  // What db7 answers to a call such as "GET /images/json". Text that begins with "HTTP" is sent as
  // it is, and the connection is closed behind it. Other text is the body of a success.
  void SetAnswer(const std::string& call, std::string answer);
  static std::string UsualAnswer(const std::string& call);
  // With which the cluster's events end, after the first one.
  void SetEndOfEvents(Status status);
  // Registries refuse at once, unless this is called. Returns when so many questions wait.
  void SilenceRegistries();
  void AwaitRegistryQuestions(std::size_t count);
  const std::string& EngineAddress() const;

  // `line`: "GET /services?status=1". Returns the connection.
  int Send(std::string_view line, std::string_view body = "") const;
  Response Ask(std::string_view line, std::string_view body = "") const;

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace swarm::dockerapi::test
