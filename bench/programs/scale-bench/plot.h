// Draws line charts with a logarithmic x axis, as SVG.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace swarm::bench {

struct Line {
  std::string name;
  std::vector<std::pair<double, double>> points;  // sorted by x
};

struct Panel {
  std::string title;
  std::string x_name;
  std::vector<Line> lines;
};

// The panels stand side by side and have one scale for y, which begins at 0.
std::string DrawPlot(const std::string& y_name, const std::vector<Panel>& panels);

}  // namespace swarm::bench
