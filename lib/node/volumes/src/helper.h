// Runs the program swarm-volume. Threading: [loop], and nothing blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "task_io/pump.h"
#include "volumes/store.h"

namespace swarm::volumes {

class Helper : public std::enable_shared_from_this<Helper> {
 public:
  Helper(std::weak_ptr<Loop> loop, task_io::Pump& pump, Result<std::string> program)
      : loop_(std::move(loop)), pump_(pump), program_(std::move(program)) {}

  bool installed() const { return program_.ok(); }
  // The stream is the program's input if the operation takes any, and otherwise its output.
  // `parent` holds the operation's temporary folders.
  void Open(std::string parent, FileOperation operation, StreamOpened opened);
  // `output` gets the output in pieces as it comes. Neither callback runs inside this call.
  void Run(helper::Request request, Function<void(const std::string&)> output,
           Function<void(Status)> done);

  // Runs an operation that prints an `Answer` for each of its paths. `each` gets the path's index.
  template <class Answer, class Operation>
  void RunOnPaths(Operation operation, Function<void(std::size_t, const Answer&)> each,
                  Function<void(Status)> done) {
    auto output = [count = operation.paths.size(), each = std::move(each), next = std::size_t{0},
                   pending = std::string()](const std::string& piece) mutable {
      std::string_view rest = pending += piece;
      std::size_t unused = rest.size();
      for (Answer answer; next < count && Decode(&rest, &answer); unused = rest.size())
        each(next++, answer);
      pending.erase(0, pending.size() - unused);
    };
    Run({"", std::move(operation)}, std::move(output), std::move(done));
  }

 private:
  struct Running {
    Function<void(const std::string&)> output;
    Function<void(Status)> done;
    std::unique_ptr<TaskStream> stream;
  };

  void Read(std::uint64_t key);
  void End(std::uint64_t key, const Status& status);

  const std::weak_ptr<Loop> loop_;
  task_io::Pump& pump_;
  const Result<std::string> program_;
  std::map<std::uint64_t, Running> running_;
  std::uint64_t next_key_ = 0;
};

}  // namespace swarm::volumes
