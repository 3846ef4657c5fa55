// Whether something that is tried again and again has a fault.
#pragma once

namespace swarm::network_overlay {

// Believes a change only when it was seen several times in a row.
class Verdict {
 public:
  // `failures`: so many make a fault.
  void Add(bool works, int failures) {
    in_a_row_ = works == worked_ ? in_a_row_ + 1 : 1;
    worked_ = works;
    if (in_a_row_ >= (works ? kGoodAgain : failures)) fault_ = !works;
  }
  bool fault() const { return fault_; }
  // Neither a fault nor on the way to one.
  bool good() const { return !fault_ && worked_; }
  // The last one or two tries say something else than the verdict, so the next should come soon.
  bool turning() const { return fault_ == worked_ && in_a_row_ <= 2; }

 private:
  static constexpr int kGoodAgain = 2;

  bool worked_ = true;
  int in_a_row_ = 0;
  bool fault_ = false;
};

}  // namespace swarm::network_overlay
