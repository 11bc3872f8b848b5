// Mermaid takes a diagram's id from the clock by default. In a browser with a coarse clock, two diagrams then get the same id, and
// are drawn over each other.
export default { mermaid: { deterministicIds: true } };
