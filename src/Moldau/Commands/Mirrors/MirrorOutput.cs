using System.Text.Json.Nodes;
using Moldau.Mirroring;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Security.Sasl;

namespace Moldau.Commands.Mirrors;

/// <summary>Writes mirrors and plans as text or as JSON. Scripts depend on the names in the JSON: do not change them.</summary>
internal static class MirrorOutput
{
    /// <summary>The lines with one title, and the rows of a table, that are shown unless all are asked for.</summary>
    public const int Shown = 20;

    /// <summary>Writes a line for each fact, and for the first of those with the same title.</summary>
    public static void Write(IEnumerable<(string Title, string Text)> facts, int shown = Shown)
    {
        foreach (IGrouping<string, string> same in facts.GroupBy(static each => each.Title, static each => each.Text))
        {
            foreach (string text in same.Take(shown))
                Console.Out.WriteLine($"{same.Key, -16} {SafeText.OneLine(text)}");
            if (same.Count() > shown)
                Console.Out.WriteLine($"{same.Key, -16} and {Numbers.Of(same.Count() - shown)} more; --json lists all");
        }
    }

    /// <summary>Returns a row for each topic.</summary>
    public static Listing Topics(IEnumerable<TopicStatus> topics)
    {
        var listing = new Listing(
            new("Topic", "name"),
            new("State", "state"),
            new("Partitions", "partitionCount", true),
            new("Lag", "lag", true),
            new("Lag (s)", "lagSeconds", true)
        );
        foreach (TopicStatus topic in topics)
        {
            var lag = MirrorLag.Of([topic]);
            listing.Add(topic.Name, MirrorFacts.Word(topic.State), topic.Partitions.Count, lag.Records, lag.Seconds);
        }

        return listing;
    }

    /// <summary>Returns a row for each partition.</summary>
    public static Listing Partitions(IEnumerable<TopicStatus> topics)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Leader", "leader", true),
            new("Start", "start", true),
            new("Stable", "stableEnd", true),
            new("Copied", "copiedEnd", true),
            new("Source", "sourceEnd", true),
            new("Lag", "lag", true),
            new("Lag (s)", "lagSeconds", true)
        );
        foreach ((TopicStatus topic, PartitionStatus each) in MirroredPartition.Of(topics))
        {
            listing.Add(
                topic.Name,
                each.Partition,
                Known(each.Leader),
                Known(each.Start),
                Known(each.StableEnd),
                Known(each.CopiedEnd),
                Known(each.SourceEnd),
                each.LagRecords,
                each.LagMs / 1000.0
            );
        }

        return listing;

        static long? Known(long number) => number < 0 ? null : number;
    }

    /// <summary>Returns a definition.</summary>
    public static JsonObject ToJson(MirrorDefinition mirror, string sourceClusterId) =>
        new()
        {
            ["name"] = mirror.Name,
            ["from"] = mirror.From,
            ["sourceClusterId"] = sourceClusterId,
            ["fromConfig"] = ToJson(mirror.SourceConfig),
            ["patterns"] = JsonArrays.Of(mirror.Topics),
            ["sinceTimestamp"] = mirror.Since?.ToUnixTimeMilliseconds(),
            ["configs"] = ToJson(mirror.Configs),
            ["followsTrims"] = mirror.FollowsTrims(),
            ["groups"] = JsonArrays.Of(mirror.Groups),
            ["acls"] = mirror.Acls,
            ["schemas"] = mirror.Schemas is { } schemas ? schemas.Url ?? MirrorFacts.SchemaTopic : null,
            ["subjects"] = JsonArrays.Of(mirror.Schemas?.Subjects ?? []),
            ["bytesPerSecond"] = mirror.BytesPerSecond,
            ["replicationFactor"] = mirror.ReplicationFactor,
            ["excludedFromPoint"] = JsonArrays.Of(mirror.ExcludedFromPoint),
        };

    /// <summary>Returns a definition with its status.</summary>
    public static JsonObject ToJson(MirrorStatus mirror)
    {
        JsonObject json = ToJson(mirror.Definition, mirror.SourceClusterId);
        var lag = MirrorLag.Of(MirrorFacts.Copies(mirror));
        if (mirror.IsConfigHidden)
            json["fromConfig"] = null;
        json["owner"] = mirror.Owner;
        json["state"] = MirrorFacts.StateOf(mirror);
        (json["lag"], json["lagSeconds"], json["partitionsWithUnknownLag"]) = (lag.Records, lag.Seconds, lag.Unknown);
        json["point"] = ToJson(mirror.Point);
        json["problems"] = JsonArrays.Of(MirrorFacts.Problems(mirror).Select(static each => each.Text));
        json["sourceProblem"] = mirror.Problem;
        json["followers"] = ToJson(mirror.Followers);
        json["notCopied"] = ToJson(mirror.NotCopied);
        json["hiddenTopics"] = mirror.HiddenTopics;
        json["topics"] = JsonArrays.Of(mirror.Topics, ToJson);
        return json;
    }

    /// <summary>Returns a plan.</summary>
    public static JsonObject ToJson(MirrorPlan plan, bool isDone) =>
        new()
        {
            ["consent"] = plan.Consent,
            ["decided"] = plan.IsDecided,
            ["done"] = isDone,
            ["point"] = ToJson(plan.Point),
            ["excludedFromPoint"] = JsonArrays.Of(plan.ExcludedFromPoint),
            ["offsetGap"] = plan.OffsetGap,
            ["warnings"] = JsonArrays.Of(PlanText.Warnings(plan)),
            ["waitsFor"] = JsonArrays.Of(plan.Waits),
            ["tornTransactions"] = JsonArrays.Of(plan.Torn, static each => new JsonObject
            {
                ["producerId"] = each.ProducerId,
                ["abortedIn"] = JsonArrays.Of(each.Aborted),
                ["endedIn"] = JsonArrays.Of(each.Ended),
            }),
            ["notKnown"] = JsonArrays.Of(plan.Unknown),
            ["followers"] = ToJson(plan.Followers),
            ["notCopied"] = ToJson(plan.NotCopied),
            ["topics"] = JsonArrays.Of(plan.Topics, static topic =>
            {
                JsonObject json = ToJson(topic.Status);
                json["step"] = MirrorFacts.Word(topic.Step);
                json["openTransactions"] = JsonArrays.Of(topic.Open, static each => ToJson(each.Partition, each.Transaction));
                return json;
            }),
        };

    /// <summary>Returns the point up to which a mirror is complete.</summary>
    public static JsonObject? ToJson(MirrorPoint? point) =>
        point is null
            ? null
            : new()
            {
                ["timestamp"] = point.At?.ToUnixTimeMilliseconds(),
                ["ageSeconds"] = point.AgeMs / 1000.0,
                ["heldBackBy"] = JsonArrays.Of(point.Holds, static each => new JsonObject
                {
                    ["topic"] = each.Topic,
                    ["partition"] = each.Partition,
                    ["reason"] = each.Reason,
                }),
            };

    /// <summary>Returns what is not copied.</summary>
    public static JsonArray ToJson(IEnumerable<NotCopied> entries) => JsonArrays.Of(entries, static each => new JsonObject
        {
            ["kind"] = MirrorFacts.Word(each.Kind),
            ["name"] = each.Name,
            ["reason"] = each.Reason,
            ["problem"] = each.IsProblem,
        });

    private static JsonObject ToJson(TopicStatus topic)
    {
        JsonObject json = Topics([topic]).ToJson()[0]!.DeepClone().AsObject();
        JsonArray partitions = Partitions([topic]).ToJson();
        foreach ((JsonNode? row, PartitionStatus each) in partitions.Zip(topic.Partitions))
        {
            row!["stop"] = each.Stop is { } stop
                ? new JsonObject
                {
                    ["kind"] = MirrorFacts.Word(stop.Kind),
                    ["offset"] = stop.Offset,
                    ["reason"] = stop.Reason,
                }
                : null;
            row["problem"] = each.Problem;
            row["gaps"] = JsonArrays.Of(each.Gaps, static gap => new JsonObject { ["from"] = gap.From, ["to"] = gap.To });
            row["aborts"] = JsonArrays.Of(each.Aborts, abort => ToJson(each.Partition, abort));
            row["unconfirmedTo"] = each.UnconfirmedTo;
            row["mayHaveDeletedKeys"] = each.MayHaveDeletedKeys;
            row["lateRecords"] = each.LateRecords;
            row["firstCopy"] = each.IsFirstCopy;
            row["lacksOlderRecords"] = each.LacksOlderRecords;
            row["lacksOlderKeys"] = each.LacksOlderKeys;
            row["missingSchemaIds"] = JsonArrays.Of(each.MissingSchemaIds);
            row["resumesAt"] = each.ResumesAt;
        }

        json["endTimestamp"] = topic.EndedAt?.ToUnixTimeMilliseconds();
        json["partitions"] = partitions;
        return json;
    }

    private static JsonObject ToJson(int partition, OpenTransaction open) =>
        new()
        {
            ["partition"] = partition,
            ["producerId"] = open.ProducerId,
            ["producerEpoch"] = open.ProducerEpoch,
            ["firstOffset"] = open.FirstOffset,
            ["lastTimestamp"] = open.LastTimestampMs,
        };

    private static JsonArray ToJson(IEnumerable<FollowerStatus> followers) => JsonArrays.Of(followers, static each => new JsonObject
        {
            ["kind"] = MirrorFacts.Word(each.Kind),
            ["count"] = each.Count,
            ["timestamp"] = each.At?.ToUnixTimeMilliseconds(),
            ["problem"] = each.Problem,
        });

    private static JsonObject ToJson(IReadOnlyDictionary<string, string> pairs) =>
        new(
            pairs
                .OrderBy(static each => each.Key, StringComparer.Ordinal)
                .Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value))
        );
}
