using System.Text;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Tests.Checks;
using Coordination.Engine.Validation;
using Coordination.Protocol;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Properties;

/// <summary>A silo that executes a history and records the results.</summary>
/// <param name="batches">Whether writes stay in flight until the next commit of the history. Otherwise, each is committed at
/// once.</param>
/// <param name="reusesValidator">Whether the validator is restarted after a loss. Otherwise, it is replaced.</param>
internal sealed class WritingSilo(bool batches, bool reusesValidator) : IDisposable
{
    private static readonly Guid s_self = OperationGenerators.SiloOf(1), s_other = OperationGenerators.SiloOf(2);

    private readonly BatchWriter _batch = new();
    private readonly List<Step> _inFlight = [];
    private WriteValidator? _validator;
    private Clients _clients = new(), _clientsAtCommit = new();
    private long _time = 1;

    public CoordinationState State { get; } = CheckpointRows.Genesis().Load();

    public List<byte[]> Log { get; } = [];

    public List<string> Results { get; } = [];

    private WriteValidator Validator => _validator ??= new WriteValidator(State, s_self);

    public void Execute(IEnumerable<Step> history)
    {
        for (int session = 1; session < Histories.Sessions; session++)
            Execute(new Step(StepKind.Open, session));
        foreach (string path in new[] { "/a", "/b" })
        {
            var create = new CreateOperation(Encoding.UTF8.GetBytes(path), [], [Acl.Open], 0, returnsStat: false);
            Execute(new Step(StepKind.Write, 1, Operation: create));
        }
        Commit();
        foreach (var step in history)
            Execute(step);
        Commit();
    }

    public void Dispose() => _batch.Dispose();

    private void Execute(Step step)
    {
        switch (step.Kind)
        {
            case StepKind.Tick:
                _time++;
                break;
            case StepKind.Commit:
                Commit();
                break;
            case StepKind.Lose:
                Lose();
                break;
            default:
                _inFlight.Add(step);
                Validate(Validator, step);
                if (!batches)
                    Commit();
                break;
        }
    }

    private void Validate(WriteValidator validator, Step step)
    {
        var request = _clients.RequestOf(step);
        var result = validator.Validate(request, _time, _batch);
        _clients.Receive(step, request, result);
        Results.Add($"{result} {step}");
    }

    private void Commit()
    {
        Apply();
        Validator.Applied(State.LastZxid);
        InFlightCheck.CheckIsEmpty(Validator);
        _inFlight.Clear();
        _clientsAtCommit = new Clients(_clients);
    }

    private void Lose()
    {
        if (_inFlight.Count == 0)
            return;
        Results.RemoveRange(Results.Count - _inFlight.Count, _inFlight.Count);
        _batch.Clear();
        _clients = new Clients(_clientsAtCommit);
        var other = new WriteValidator(State, s_other);
        foreach (var step in _inFlight)
            Validate(other, step);
        Apply();
        if (!reusesValidator)
            _validator = new WriteValidator(State, s_self) { HasBegunEpoch = Validator.HasBegunEpoch };
        Validator.Restart();
        _inFlight.Clear();
        _clientsAtCommit = new Clients(_clients);
    }

    private void Apply()
    {
        if (_batch.Count > 0)
        {
            byte[] body = _batch.Body.ToArray();
            Log.Add(body);
            FoldCheck.ApplyAll(State, [body]);
        }
        _batch.Clear();
    }
}
