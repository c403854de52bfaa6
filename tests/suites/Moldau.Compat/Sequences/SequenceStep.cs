using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>One request of a sequence. Its body is made for each node, from what that node has answered before.</summary>
/// <param name="Api">The API.</param>
/// <param name="Body">Returns the fields that differ from the schema's defaults. It must not draw random numbers.</param>
internal sealed record SequenceStep(ApiKey Api, Func<NodeMemory, JsonObject> Body)
{
    /// <summary>Creates the question that creates the coordinators' topics. It is asked again until they have a leader.</summary>
    public static SequenceStep FindCoordinator(bool ofTransactions, params string[] keys) =>
        new(ApiKey.FindCoordinator, _ => new JsonObject
        {
            ["keyType"] = ofTransactions ? 1 : 0,
            ["coordinatorKeys"] = new JsonArray([.. keys.Select(static key => (JsonNode)key)]),
        })
        {
            Version = 4,
        };

    /// <summary>Creates the request that deletes the topic of a sequence, so that many sequences do not use up the files of the nodes.</summary>
    public static SequenceStep DeleteTopic(string name) =>
        new(ApiKey.DeleteTopics, _ => new JsonObject { ["topicNames"] = new JsonArray(name) }) { Version = 5, IsCleanup = true };

    /// <summary>Gets the version; null for a random one that both nodes serve.</summary>
    public short? Version { get; init; }

    /// <summary>Gets what the node's memory takes from the answer.</summary>
    public Action<NodeMemory, JsonNode> Follow { get; init; } = static (_, _) => { };

    /// <summary>Gets whether an answer is passed over, because the node has not finished what was asked before.</summary>
    public Func<JsonNode, bool> IsTemporary { get; init; } = static _ => false;

    /// <summary>Gets how long the nodes go on after an answer.</summary>
    public Func<JsonNode, TimeSpan> Aftermath { get; init; } = static _ => TimeSpan.Zero;

    /// <summary>Gets whether the node asks the transaction coordinator before it answers. Apache Kafka gets one such request at a time.</summary>
    public bool IsVerified { get; init; }

    /// <summary>Gets whether the request is also sent when the sequence has ended early.</summary>
    public bool IsCleanup { get; init; }

    /// <summary>Gets what brings an answer into the form in which it is compared and followed.</summary>
    public Func<JsonNode, JsonNode> Normalize { get; init; } = static answer => answer;

    /// <summary>Gets the fields of the answer that are not compared.</summary>
    public IReadOnlyList<string> Masked { get; init; } = [];
}

/// <summary>Represents what a node has answered in a sequence: ids, epochs, assignments.</summary>
internal sealed class NodeMemory(IReadOnlyDictionary<string, string> topicIds)
{
    private readonly Dictionary<string, JsonNode?> values = [];

    /// <summary>Gets the ids of the topics by name.</summary>
    public IReadOnlyDictionary<string, string> TopicIds { get; } = topicIds;

    /// <summary>Gets the ids that the node has drawn for members.</summary>
    public ISet<string> Drawn { get; } = new HashSet<string>(StringComparer.Ordinal);

    public JsonNode? this[string name]
    {
        get => values.GetValueOrDefault(name)?.DeepClone();
        set => values[name] = value is null ? null : Plain(value);
    }

    /// <summary>Returns the topics of a request that commits one offset of the topic <c>seq-a</c>.</summary>
    public JsonArray Offset(int partition, int offset) =>
        new(
            new JsonObject
            {
                ["name"] = "seq-a",
                ["topicId"] = TopicIds["seq-a"],
                ["partitions"] = new JsonArray(
                    new JsonObject
                    {
                        ["partitionIndex"] = partition,
                        ["committedOffset"] = offset,
                        ["committedMetadata"] = "m",
                    }
                ),
            }
        );

    /// <summary>Returns a node as if it had been read: its numbers are of every type.</summary>
    public static JsonNode Plain(JsonNode node) => JsonNode.Parse(node.ToJsonString())!;

    public long Number(string name, long otherwise) => (long?)values.GetValueOrDefault(name) ?? otherwise;
}
