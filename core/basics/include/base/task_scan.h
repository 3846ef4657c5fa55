// Lets a starting component read all tasks without blocking the other loops that share its thread.
#pragma once

#include <climits>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "swarm/component.h"

namespace swarm::base {

// A base class for components that scan every task when they start. Commits that arrive during the
// scan are delivered after it. Threading: [loop].
class ScanningLogic : public ComponentLogic {
 public:
  explicit ScanningLogic(Loop& loop) : loop_(loop) {}

  void Begin(const ViewPtr& view) final {
    constexpr std::size_t kFewTasks = 10'000;
    view_ = view;
    BeforeScan(*view);
    if (view->Count(Table::kTask) > kFewTasks) return ScanPart(0);
    Scan(By::All());
    EndScan();
  }
  void OnCommit(const Commit& commit) final {
    if (view_) return deferred_.push_back(commit);
    Follow(commit);
  }

 protected:
  // These three functions get the same view. The tasks arrive in the order of their ids.
  virtual void BeforeScan(const View& view) = 0;
  virtual void OnScanned(const TaskPtr& task, const View& view) = 0;
  virtual void AfterScan(const View& view) = 0;
  // Called after AfterScan, for each commit that is newer than the scanned view.
  virtual void Follow(const Commit& commit) = 0;

 private:
  void Scan(const By& by) {
    (void)view_->FindTasks(by, [this](const TaskPtr& task) {
      OnScanned(task, *view_);
      return true;
    });
  }
  // Ids are random, so their first byte divides the tasks evenly.
  void ScanPart(int first_byte) {
    if (first_byte > UCHAR_MAX) return EndScan();
    Scan(By::IdPrefix(std::string(1, static_cast<char>(first_byte))));
    loop_.Post([this, first_byte] { ScanPart(first_byte + 1); });
  }
  void EndScan() {
    AfterScan(*std::exchange(view_, nullptr));
    for (const Commit& commit : std::exchange(deferred_, {})) Follow(commit);
  }

  Loop& loop_;
  ViewPtr view_;  // null after the scan
  std::vector<Commit> deferred_;
};

}  // namespace swarm::base
