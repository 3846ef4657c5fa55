// Text in columns, as Go's tabwriter lays it out: cells end in a tab; the cells of a column in
// neighbouring lines are padded to the widest, a line's last cell is not part of a column.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace swarm::ctl {

class Table {
 public:
  Table(std::size_t least_width, std::size_t padding)
      : least_width_(least_width), padding_(padding) {}

  // A line of a summary: "Name\t: value", "Name\t= value", "Heading\t", or text that stands apart
  // from the columns. Control characters other than that tab are escaped, as they are in rows.
  void Line(std::string_view line);
  // A header and dashes as long as each title.
  void Header(const std::vector<std::string>& titles);
  // Joined by tabs.
  void Row(const std::vector<std::string>& cells);
  // Only of a header and rows with as many cells: makes the lines fit into `width` characters, if
  // that is not 0. IDs are cut first. Then the `expendable` columns are left out, one after the
  // other, and then the widest cells are cut, except in the column Time.
  void Narrow(std::size_t width, const std::vector<std::string>& expendable = {});
  // Like Narrow, but the last columns with sentences (Error, Problem and so on) are never cut. If
  // they do not fit, their texts stand below their rows.
  void Fit(std::size_t width, const std::vector<std::string>& expendable = {});
  std::string Text() const;

 private:
  std::size_t ExcessOver(std::size_t width, const std::vector<std::size_t>& widths) const;

  std::size_t least_width_;
  std::size_t padding_;
  std::vector<std::vector<std::string>> lines_;
  std::vector<std::string> below_;  // whole lines that follow each of lines_; empty: none
};

// Of lists, of summaries (inspect), of tasks inside summaries.
inline Table ListTable() { return {0, 2}; }
inline Table SummaryTable() { return {8, 8}; }
inline Table InnerTable() { return {4, 4}; }

}  // namespace swarm::ctl
