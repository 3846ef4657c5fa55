// Decides from the results of repeated probes whether there is a fault.
#pragma once

namespace swarm::network_overlay {

// Accepts a change only after it was seen several times in a row.
class Verdict {
 public:
  // `failures` is the number of consecutive failures that make a fault.
  void Add(bool works, int failures) {
    in_a_row_ = works == worked_ ? in_a_row_ + 1 : 1;
    worked_ = works;
    if (in_a_row_ >= (works ? kSuccessesToClearFault : failures)) fault_ = !works;
  }
  bool fault() const { return fault_; }
  // Whether there is no fault and the last probe worked.
  bool good() const { return !fault_ && worked_; }
  // Whether the last one or two probes contradict the verdict, so the next probe should come soon.
  bool may_be_changing() const { return fault_ == worked_ && in_a_row_ <= 2; }

 private:
  static constexpr int kSuccessesToClearFault = 2;

  bool worked_ = true;
  int in_a_row_ = 0;
  bool fault_ = false;
};

}  // namespace swarm::network_overlay
