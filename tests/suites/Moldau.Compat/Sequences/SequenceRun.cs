using System.Text.Json.Nodes;
using Moldau.Compat.Oracle;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Compat.Sequences;

/// <summary>Sends one sequence of requests to both nodes, and stops at the first answer that differs without an explanation.</summary>
internal sealed class SequenceRun(
    OraclePair pair,
    IReadOnlyDictionary<string, string> moldauTopics,
    IReadOnlyDictionary<string, string> kafkaTopics,
    SemaphoreSlim verifications
) : IDisposable
{
    private const int ShownSteps = 15;
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(30);
    private readonly NodeMemory moldau = new(moldauTopics),
        kafka = new(kafkaTopics);
    private readonly Queue<string> shown = new();

    // Connections of its own, because other sequences run at the same time.
    private readonly OracleNode ourNode = new(pair.Moldau.Process),
        theirNode = new(pair.Kafka.Process);

    private readonly List<Exchange> earlier = [];

    /// <summary>Gets the number of requests whose answers were the same.</summary>
    public int Agreements { get; private set; }

    /// <summary>Gets the API at which the sequence has ended early, with one of the <see cref="KnownDifferences"/>.</summary>
    public ApiKey? KnownDifferenceAt { get; private set; }

    public void Dispose()
    {
        ourNode.Dispose();
        theirNode.Dispose();
    }

    /// <returns>The last requests with their answers, if one differs; otherwise null.</returns>
    public async Task<string?> FirstDifferenceAsync(IEnumerable<SequenceStep> steps, Random random, CancellationToken token)
    {
        string? difference = null;
        foreach (SequenceStep step in steps)
        {
            VersionRange versions = pair.CommonVersions(step.Api);
            short version = step.Version ?? (short)random.Next(versions.Lowest, versions.Highest + 1);
            if (difference is null && KnownDifferenceAt is null)
                difference = Compare(step, version, await ExchangeAsync(step, version, token));
            else if (step.IsCleanup)
                await ExchangeAsync(step, version, token);
        }

        return difference;
    }

    private async Task<Exchange> ExchangeAsync(SequenceStep step, short version, CancellationToken token)
    {
        Task<JsonNode> asking = AskAsync(ourNode, moldau, step, version, token);
        JsonNode theirs = await AskKafkaAsync(step, version, token),
            ours = await asking;
        await Task.Delay(theirs is JsonObject ? step.Aftermath(theirs) : TimeSpan.Zero, token);
        return new Exchange(step.Api, NodeMemory.Plain(step.Body(moldau)), ours, theirs);
    }

    private string? Compare(SequenceStep step, short version, Exchange exchange)
    {
        (JsonNode ours, JsonNode theirs) = (exchange.Ours, exchange.Theirs);
        string request = $"{step.Api} v{version} {exchange.Request.ToJsonString()}";
        if (ours is not JsonObject || theirs is not JsonObject)
            return $"{string.Join('\n', shown)}\n{request}\n    {ours.ToJsonString()}\n  kafka:\n    {theirs.ToJsonString()}";
        step.Follow(moldau, ours);
        step.Follow(kafka, theirs);
        string answer = Form(ours, ourNode, moldau, step.Masked),
            expected = Form(theirs, theirNode, kafka, step.Masked);
        shown.Enqueue($"{request}\n    {answer}");
        if (shown.Count > ShownSteps)
            shown.Dequeue();
        if (answer == expected)
            Agreements++;
        else
        {
            var known = new KnownDifferences(exchange, earlier);
            string[] masked = [.. step.Masked, .. known.PassingFields()];
            bool AgreeWithout(string[] fields) =>
                Form(ours, ourNode, moldau, [.. masked, .. fields]) == Form(theirs, theirNode, kafka, [.. masked, .. fields]);
            if (!AgreeWithout([]))
            {
                if (!known.Explain(AgreeWithout))
                    return $"{string.Join('\n', shown)}\n  kafka:\n    {expected}";
                KnownDifferenceAt = step.Api;
            }
        }

        earlier.Add(exchange);
        return null;
    }

    // Apache Kafka verifies several transactions together, and gives all of them the error that suits the client of the first.
    private async Task<JsonNode> AskKafkaAsync(SequenceStep step, short version, CancellationToken token)
    {
        if (!step.IsVerified)
            return await AskAsync(theirNode, kafka, step, version, token);
        await verifications.WaitAsync(token);
        try
        {
            return await AskAsync(theirNode, kafka, step, version, token);
        }
        finally
        {
            verifications.Release();
        }
    }

    private static async Task<JsonNode> AskAsync(
        OracleNode node,
        NodeMemory memory,
        SequenceStep step,
        short version,
        CancellationToken token
    )
    {
        JsonNode settled = await Client.EventuallyAsync(
            () => node.AskAsync(RequestForm.Complete(step.Api, version, step.Body(memory)), version, token),
            answer => !IsBusy(answer) && !step.IsTemporary(answer),
            token,
            SettleTime,
            pause: TimeSpan.FromMilliseconds(5)
        );

        // A text says why there is no answer.
        return settled is JsonObject ? step.Normalize(settled) : settled;
    }

    /// <summary>Returns whether an answer has an error that ends by itself: how often it comes depends on the time.</summary>
    private static bool IsBusy(JsonNode? answer) =>
        answer switch
        {
            JsonArray items => items.Any(IsBusy),
            JsonObject members => members.Any(static member =>
                member.Key == "errorCode"
                    ? (ErrorCode)(short)(long)member.Value!
                        is ErrorCode.ConcurrentTransactions
                            or ErrorCode.CoordinatorLoadInProgress
                            or ErrorCode.CoordinatorNotAvailable
                            or ErrorCode.NotCoordinator
                    : IsBusy(member.Value)
            ),
            _ => false,
        };

    private static string Form(JsonNode answer, OracleNode node, NodeMemory memory, IReadOnlyList<string> masked)
    {
        string text = answer.ToJsonString();
        foreach ((string name, string id) in memory.TopicIds)
            text = text.Replace($"\"topicId\":\"{id}\"", $"\"topicNamed\":\"{name}\"", StringComparison.Ordinal);
        foreach (string id in memory.Drawn)
            text = text.Replace($"\"{id}\"", "\"drawn\"", StringComparison.Ordinal);
        return AnswerForm.Of(JsonNode.Parse(text)!, node, masked);
    }
}
