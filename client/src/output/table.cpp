#include "output/table.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "gotext/runes.h"
#include "output/output.h"
#include "output/words.h"
#include "output/wrap.h"

namespace swarm::ctl {
namespace {

// An ID is known by fewer characters, and nobody reads the rest.
constexpr std::size_t kShortId = 12;
// What is cut further says nothing.
constexpr std::size_t kLeastCell = 8;

std::size_t Width(std::string_view cell) {
  return static_cast<std::size_t>(
      std::count_if(cell.begin(), cell.end(), [](unsigned char c) { return (c & 0xc0) != 0x80; }));
}

bool HoldsSentences(const std::string& title) {
  return title == "Error" || title == "Reason" || title == "Progress" || title == "Problem";
}

using Lines = std::vector<std::vector<std::string>>;

// Lays out lines [first, limit), whose columns before widths.size() are done.
class Layout {
 public:
  Layout(const Lines& lines, const std::vector<std::string>& below, std::size_t least,
         std::size_t padding)
      : lines_(lines), below_(below), least_(least), padding_(padding) {}

  std::string Text() {
    Format(0, lines_.size());
    return std::move(out_);
  }

 private:
  void Format(std::size_t first, std::size_t limit) {
    const std::size_t column = widths_.size();
    std::size_t next = first;
    for (std::size_t at = first; at < limit; ++at) {
      if (column + 1 >= lines_[at].size()) continue;
      Write(next, at);
      std::size_t end = at;
      std::size_t width = least_;
      for (; end < limit && column + 1 < lines_[end].size(); ++end) {
        width = std::max(width, Width(lines_[end][column]) + padding_);
      }
      widths_.push_back(width);
      Format(at, end);
      widths_.pop_back();
      next = end;
      at = end - 1;
    }
    Write(next, limit);
  }

  void Write(std::size_t first, std::size_t limit) {
    for (; first < limit; ++first) {
      const auto& cells = lines_[first];
      for (std::size_t i = 0; i < cells.size(); ++i) {
        out_ += cells[i];
        if (i < widths_.size() && i + 1 < cells.size()) {
          out_.append(widths_[i] - Width(cells[i]), ' ');
        }
      }
      out_ += '\n';
      if (first < below_.size()) out_ += below_[first];
    }
  }

  const Lines& lines_;
  const std::vector<std::string>& below_;
  const std::size_t least_;
  const std::size_t padding_;
  std::vector<std::size_t> widths_;
  std::string out_;
};

}  // namespace

void Table::Line(std::string_view line) {
  std::size_t tab = std::min(line.find("\t: "), line.find("\t= "));
  if (tab == std::string_view::npos && line.ends_with('\t')) tab = line.size() - 1;
  if (tab == std::string_view::npos) return Row({std::string(line)});
  Row({std::string(line.substr(0, tab)), std::string(line.substr(tab + 1))});
}

void Table::Header(const std::vector<std::string>& titles) {
  Row(titles);
  std::vector<std::string> dashes;
  for (const std::string& title : titles) dashes.emplace_back(title.size(), '-');
  Row(dashes);
}

void Table::Row(const std::vector<std::string>& cells) {
  auto& line = lines_.emplace_back();
  line.reserve(cells.size());
  for (const std::string& cell : cells) line.push_back(Escaped(cell));
}

std::size_t Table::ExcessOver(std::size_t width, const std::vector<std::size_t>& widths) const {
  const std::size_t all =
      std::accumulate(widths.begin(), widths.end(), padding_ * (widths.size() - 1));
  return all > width ? all - width : 0;
}

void Table::Narrow(std::size_t width, const std::vector<std::string>& expendable) {
  std::vector<std::size_t> widths(lines_.front().size());
  for (const auto& line : lines_) {
    for (std::size_t i = 0; i < widths.size(); ++i) widths[i] = std::max(widths[i], Width(line[i]));
  }
  if (width == 0 || ExcessOver(width, widths) == 0) return;
  padding_ = std::min<std::size_t>(padding_, 2);
  least_width_ = 0;
  std::vector<std::string> titles = lines_.front();
  for (std::size_t i = 0; i < widths.size(); ++i) {
    if (!titles[i].ends_with("ID")) continue;
    widths[i] = std::min(widths[i], kShortId);
    for (auto& line : lines_) line[i] = gotext::FirstRunes(line[i], kShortId);
  }
  for (const std::string& title : expendable) {
    const auto found = std::find(titles.begin(), titles.end(), title);
    if (found == titles.end() || ExcessOver(width, widths) == 0) continue;
    const auto at = found - titles.begin();
    titles.erase(found);
    widths.erase(widths.begin() + at);
    for (auto& line : lines_) line.erase(line.begin() + at);
  }
  // A time that has lost its end is of no use.
  const auto may_be_cut = [&](std::size_t i) { return titles[i] != "Time"; };
  for (std::size_t excess = ExcessOver(width, widths); excess > 0; --excess) {
    std::size_t* widest = nullptr;
    for (std::size_t i = 0; i < widths.size(); ++i) {
      if (may_be_cut(i) && widths[i] > (widest != nullptr ? *widest : kLeastCell))
        widest = &widths[i];
    }
    if (widest == nullptr) break;
    --*widest;
  }
  for (auto& line : lines_) {
    for (std::size_t i = 0; i < widths.size(); ++i) line[i] = Shortened(line[i], widths[i]);
  }
  for (std::size_t i = 0; i < widths.size(); ++i) {
    lines_[1][i] = std::string(Width(lines_[0][i]), '-');
  }
}

void Table::Fit(std::size_t width, const std::vector<std::string>& expendable) {
  const std::vector<std::string> titles = lines_.front();
  std::size_t kept = titles.size();
  while (kept > 1 && HoldsSentences(titles[kept - 1])) --kept;
  if (width == 0 || kept == titles.size()) return Narrow(width, expendable);
  Table narrowed = *this;
  narrowed.Narrow(width, expendable);
  const auto sentences = static_cast<std::ptrdiff_t>(titles.size() - kept);
  const bool whole =
      std::ranges::equal(lines_, narrowed.lines_, [sentences](const auto& a, const auto& b) {
        return std::equal(a.end() - sentences, a.end(), b.end() - sentences);
      });
  if (whole) {
    *this = std::move(narrowed);
    return;
  }
  below_.resize(lines_.size());
  // The first two lines are the header.
  for (std::size_t row = 2; row < lines_.size(); ++row) {
    for (std::size_t i = kept; i < titles.size(); ++i) {
      const std::string& text = lines_[row][i];
      if (text.empty()) continue;
      const bool repeated = row > 2 && text == lines_[row - 1][i] && Width(text) > width;
      below_[row] +=
          WrappedLine("  " + titles[i] + ": " + (repeated ? "the same" : text), width, 4) + "\n";
    }
  }
  for (auto& line : lines_) line.resize(kept);
  Narrow(width, expendable);
}

std::string Table::Text() const { return Layout(lines_, below_, least_width_, padding_).Text(); }

}  // namespace swarm::ctl
