// The engines that this manager's configuration leads to: its own list, a file that is watched, and
// a name whose addresses are asked for.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "options.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

using Addresses = std::set<std::string>;

// One address or range a line; '#' begins a comment. InvalidArgument quotes the line that is wrong.
Result<Addresses> ReadList(std::string text);
// The addresses of "host:port". Unavailable if the name leads to none. [blocking]
Result<Addresses> Resolve(const std::string& name);

// Threading: created, started and destroyed on one loop, which `changed` runs on.
class Sources {
 public:
  // `changed` gets a source's name and all of its engines, first soon after Begin. A source that
  // cannot be read, or suddenly names nothing, has not changed.
  using Changed = std::function<void(const std::string& source, const Addresses& engines)>;

  Sources(Runtime& runtime, std::shared_ptr<Loop> loop, Logger logger, const Options& options,
          Changed changed);
  ~Sources();

  void Begin();
  // How many there are.
  std::size_t size() const { return all_.size(); }

 private:
  struct Source {
    std::string name;
    Duration pause;  // between two looks
    std::function<Result<Addresses>()> read;
    Addresses last;
    std::string error;  // as it was logged
    std::unique_ptr<Timer> timer;
    RaisedFault fault = nullptr;
  };
  void Read(const std::shared_ptr<Source>& source);
  void OnRead(const std::shared_ptr<Source>& source, const Result<Addresses>& engines);

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<Loop> files_;  // reading may take long
  const Logger logger_;
  const Changed changed_;
  std::vector<std::shared_ptr<Source>> all_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
