using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Mirroring;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Mirrors;

/// <summary><c>moldau mirror verify</c>.</summary>
internal static class MirrorVerifyCommand
{
    // The coordinator reads both sides of each of them.
    private const int PartitionsAtOnce = 4;

    // Two histories differ at every offset.
    private const int DifferencesMax = 100;

    // A source that is gone costs each partition the time limit of a request.
    private const int FailuresMax = 8;

    public static Command Create() =>
        Session
            .SetAction(
                new Command("verify", "Compare all copied records with the source. Exits with 1 if they differ, or cannot be compared.")
                {
                    MirrorCommand.Name,
                    MirrorCommand.Topics,
                },
                RunAsync
            )
            .WithExamples("moldau mirror verify prod", "moldau mirror verify prod --topics 'orders-*' --json");

    private static async Task<int> RunAsync(Session session)
    {
        var admin = new MirrorAdmin(session.Client);
        MirrorStatus mirror = await MirrorCommand.DescribeAsync(session, admin);
        if (mirror.HiddenTopics > 0)
            throw new MirrorException(ErrorCode.TopicAuthorizationFailed, "verifying a mirror needs 'read' on each of its topics");
        MirroredPartition[] partitions = [.. MirroredPartition.Of(mirror.Topics)];
        var results = new Result[partitions.Length];
        var progress = new ProgressLine("Comparing", Terminal.IsInteractive ? Console.Error : null, session.Time);
        long total = partitions.Sum(static each => Math.Max(0, each.Status.CopiedEnd - each.Status.Start)),
            done = 0,
            failures = 0;
        await Parallel.ForAsync(
            0,
            partitions.Length,
            new ParallelOptions { MaxDegreeOfParallelism = PartitionsAtOnce, CancellationToken = session.Cancellation },
            async (i, cancellation) =>
            {
                results[i] =
                    Volatile.Read(ref failures) >= FailuresMax
                        ? new Result(partitions[i].Id, Error: $"left out after {FailuresMax} partitions that could not be compared")
                        : await CompareAsync(
                            admin,
                            mirror.Definition.Name,
                            partitions[i].Id,
                            records => progress.Show(Interlocked.Add(ref done, records), total, Numbers.Of(done, "record")),
                            cancellation
                        );
                if (results[i] is { Error: not null, Differences: [] })
                    Interlocked.Increment(ref failures);
            }
        );
        progress.End();
        return Report(session, mirror, results);
    }

    private static async Task<Result> CompareAsync(
        MirrorAdmin admin,
        string mirror,
        TopicPartition partition,
        Action<long> compared,
        CancellationToken cancellation
    )
    {
        var result = new Result(partition);
        try
        {
            for (ComparisonRequest? part = new(partition.Topic, partition.Partition, 0, null); part is not null; )
            {
                if (result.Differences.Length >= DifferencesMax)
                    return result with { Error = $"the rest was left out after {DifferencesMax} differences" };
                Comparison next = await admin.CompareAsync(mirror, part, cancellation);
                compared(next.Equal + next.Explained);
                (result, part) = (result.With(next), part.After(next));
            }

            return result;
        }
        catch (MirrorException refusal)
        {
            return result with { Error = refusal.Message };
        }
    }

    private static (string, string)[] FindingsOf(MirrorStatus mirror, Result[] results) =>
        [
            .. from each in results
            from difference in each.Differences
            select ("Difference", $"{each.Partition}, offsets {difference.From} to {difference.To - 1}: {difference.Reason}"),
            .. from each in results
            where each.Error is not null
            group each.Partition by each.Error into same
            select ("Not compared", $"{Phrases.Topics(same)}: {same.Key}"),
            .. from each in results
            where each.Unchecked > 0
            select (
                "Not compared",
                $"{each.Partition}: {Numbers.Of(each.Unchecked, "record")} on one side only, with too many keys to check for compaction"
            ),
            .. MirrorFacts
                .LeftOut(mirror.NotCopied.Where(static each => each is { Kind: CopiedKind.Topic, IsProblem: true } or { IsPending: true }))
                .Select(static each => ("Not compared", each)),
            .. PointFacts.Unverifiable(mirror.Topics).Select(static each => ("Incomplete", each)),
            .. results.Length == 0 ? [("Not compared", "the mirror has no topics")] : Array.Empty<(string, string)>(),
        ];

    private static int Report(Session session, MirrorStatus mirror, Result[] results)
    {
        (string, string)[] findings = FindingsOf(mirror, results);
        (long equal, long explained) = (results.Sum(static each => each.Equal), results.Sum(static each => each.Explained));
        if (session.Json)
            JsonText.Write(
                new JsonObject
                {
                    ["verified"] = findings.Length == 0,
                    ["equal"] = equal,
                    ["explained"] = explained,
                    ["point"] = MirrorOutput.ToJson(mirror.Point),
                    ["omissions"] = JsonArrays.Of(MirrorFacts.Losses(mirror.Topics).Select(static each => each.Text)),
                    ["problems"] = JsonArrays.Of(findings.Select(static each => each.Item2)),
                    ["partitions"] = new JsonArray([.. results.Select(static each => each.ToJson())]),
                }
            );
        else
            MirrorOutput.Write([
                ("Compared", MirrorFacts.Size(mirror.Topics)),
                ("Equal", Numbers.Of(equal, "record")),
                ("Explained", $"{Numbers.Of(explained, "offset")} by retention, compaction, a later start, or a listed gap or abort"),
                ("Lag", $"{MirrorLag.Of(mirror.Topics)} at the start"),
                .. PointFacts.Of(MirrorFacts.IsPromoted(mirror) ? null : mirror.Point),
                .. PointFacts.Exclusions(mirror.Definition.ExcludedFromPoint),
                .. MirrorFacts.Losses(mirror.Topics),
                .. findings,
                ("Result", findings.Length == 0 ? "no differences" : "not verified"),
            ]);
        return findings.Length == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    private sealed record Result(TopicPartition Partition, long Equal = 0, long Explained = 0, long Unchecked = 0, string? Error = null)
    {
        public Difference[] Differences { get; private init; } = [];

        public Result With(Comparison part) =>
            new(Partition, Equal + part.Equal, Explained + part.Explained, Unchecked + part.Unchecked)
            {
                Differences = [.. Differences.Union(part.Differences)],
            };

        public JsonObject ToJson() =>
            new()
            {
                ["topic"] = Partition.Topic,
                ["partition"] = Partition.Partition,
                ["equal"] = Equal,
                ["explained"] = Explained,
                ["unchecked"] = Unchecked,
                ["differences"] = JsonArrays.Of(Differences, static each => new JsonObject
                {
                    ["from"] = each.From,
                    ["to"] = each.To,
                    ["reason"] = each.Reason,
                }),
                ["error"] = Error,
            };
    }
}
