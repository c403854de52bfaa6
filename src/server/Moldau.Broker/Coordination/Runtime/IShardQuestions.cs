using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Sends the questions of a coordinator's shards to the nodes they are for. Thread-safe.</summary>
internal interface IShardQuestions
{
    /// <summary>Returns the answer. The task never fails: an error is an outcome too.</summary>
    Task<Outcome<TAnswer>> AskAsync<TAnswer>(ShardQuestion<TAnswer> question);
}

/// <summary>Stands for a coordinator whose shards ask nothing.</summary>
internal sealed class NoQuestions : IShardQuestions
{
    public static readonly NoQuestions Instance = new();

    public Task<Outcome<TAnswer>> AskAsync<TAnswer>(ShardQuestion<TAnswer> question) =>
        throw new InvariantViolationException($"no other node answers {question}");
}
