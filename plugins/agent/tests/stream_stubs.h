// Stubs for both ends of the agent's streams: the executor's and the manager's.
#pragma once

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "swarm/task_access.h"
#include "task_link/link.h"

namespace swarm::agent {

using task_link::Frame;

// What the task's side of a stream has seen.
struct TaskSide {
  std::deque<StreamChunk> output;
  Function<void(Result<StreamChunk>)> reader;
  std::string input;
  bool input_closed = false;
  TerminalSize size;
  bool open = true;

  void Give(StreamChunk chunk) {
    output.push_back(std::move(chunk));
    Deliver();
  }
  void Deliver() {
    if (!reader || output.empty()) return;
    std::exchange(reader, nullptr)(output.front());
    output.pop_front();
  }
};

class ScriptedStream final : public TaskStream {
 public:
  explicit ScriptedStream(TaskSide& side) : side_(side) {}
  ~ScriptedStream() override { side_.open = false; }
  void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
    side_.reader = std::move(done);
    side_.Deliver();
  }
  void Write(std::string data, Function<void(Status)> done) noexcept override {
    side_.input += data;
    done({});
  }
  void CloseWrite() noexcept override { side_.input_closed = true; }
  void Resize(TerminalSize size) noexcept override { side_.size = size; }

 private:
  TaskSide& side_;
};

// One Attach call, with all frames that the node has sent.
struct Attached {
  ServerStreamPtr stream;
  std::vector<Frame> frames = {};

  void ReadAll() {
    stream->Read([this](const std::optional<Payload>& read) {
      if (!read) return;
      frames.push_back(**read->As<Frame>());
      ReadAll();
    });
  }
  const Frame::Outcome& outcome() const { return frames.back().outcome(); }
};

class BrokerStub final : public StreamHandler {
 public:
  void Open(ServerStreamPtr stream) noexcept override {
    if (stream->context()->method().ends_with("Listen")) return listeners.push_back(stream);
    attached.push_back({std::move(stream)});
    attached.back().ReadAll();
  }
  std::vector<ServerStreamPtr> listeners;
  std::deque<Attached> attached;
};

}  // namespace swarm::agent
