using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>A step with the responses of both servers.</summary>
internal sealed record PlayedStep(Step Step, Received Ours, Received Theirs);
