// Probes one engine that this node hosts, and runs a worker node for the engine inside swarmd as
// long as the engine answers. The decisions are made in supervision.h.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "engine_registry.h"
#include "probe.h"
#include "supervision.h"
#include "swarm/guests.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

// Threading: the pool's loop. Keep the object alive until Stop has called its `done`.
class EngineSupervisor : public std::enable_shared_from_this<EngineSupervisor> {
 public:
  // Shared by all supervisors. These objects must outlive the supervisors.
  struct Dependencies {
    std::shared_ptr<Loop> loop;
    std::shared_ptr<Loop> blocking;
    FileSystem& files;
    const Clock& clock;
    Guests& guests;
    Prober& prober;
    Random& random;
    EngineRegistry& registry;
    Logger logger;
    std::string folder;  // has one state folder per worker, named after its claim
    // Returns another address that already owns this engine, or "" (DuplicateOf in takeover.h).
    std::function<std::string(const std::string& address, const std::string& engine_id)> duplicate;
    // Called when the labels of an engine may have changed.
    std::function<void(const std::string& address)> changed;
  };

  // `record` must name this node as the host.
  EngineSupervisor(Dependencies& dependencies, const pb::Resource& record);

  void Start(Duration delay) { Wait(delay); }
  // Call it once. `done` runs on the blocking loop.
  void Stop(StopReason reason, Function<void()> done);

  const std::string& claim() const { return claim_; }
  const SupervisionState& state() const { return state_; }

 private:
  void Handle(const SupervisionEvent& event);
  void Run(SupervisionAction action, Duration delay);

  void Wait(Duration delay);
  void OpenProbe();
  Status OpenProbeWith(const Result<Access>& access);
  void Ask(bool inspect);
  void Admit();
  void StartWorker();
  void EndWorker();
  void Finish();
  void LogReason() const;
  GuestOptions WorkerOptions() const;
  std::string Folder() const { return dependencies_.folder + "/" + claim_; }
  std::string WorkerFolder() const;

  Dependencies& dependencies_;
  const std::string address_;
  // The random ID that this node wrote into the engine's record when it became the engine's host.
  const std::string claim_;
  const Logger logger_;
  SupervisionState state_;
  Access access_;
  Admission admission_;
  std::unique_ptr<Probe> probe_;
  int closed_probes_ = 0;  // used to ignore late answers of closed probes
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Guest> guest_;
  Function<void()> stopped_;
};

}  // namespace swarm::engine_pool
