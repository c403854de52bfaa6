using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Integrity;
using Moldau.Output;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster scrub</c>.</summary>
internal static class ClusterScrubCommand
{
    private const string Unlimited = "unlimited";

    private static readonly Option<int[]> Brokers = new("--broker") { Description = "Only this broker; repeatable.", HelpName = "ID" };
    private static readonly Option<string?> Rate = new("--rate")
    {
        Description =
            $"The bytes per second for each log directory, for example 200M, or '{Unlimited}'. Default: moldau.scrub.bytes.per.second.",
        HelpName = "RATE",
    };
    private static readonly Option<bool> NoWait = new("--no-wait") { Description = "Start the pass, and do not wait for its end." };
    private static readonly Option<bool> Status = new("--status") { Description = "Start nothing: show the progress and the damage." };
    private static readonly Option<bool> ForgetFiles = new("--forget-files")
    {
        Description = "First forget the damaged files that brokers could not repair, such as the journal of a single replica.",
    };

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20),
        LongestPause = TimeSpan.FromSeconds(1),
        RepairPatience = TimeSpan.FromMinutes(1);

    public static Command Create() =>
        Session
            .SetAction(
                new Command("scrub", "Check all files of the brokers for corruption, and list it. Exits with 1 if some is not repaired.")
                {
                    Brokers,
                    Rate,
                    NoWait,
                    Status,
                    ForgetFiles,
                },
                RunAsync
            )
            .WithExamples("moldau cluster scrub", "moldau cluster scrub --broker 2 --rate unlimited", "moldau cluster scrub --status");

    private static async Task<int> RunAsync(Session session)
    {
        IntegrityOrder? order = OrderOf(session);
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        int[] brokers = Select(session, cluster);
        ClusterIntegrity first = await ClusterIntegrity.AskAsync(session, cluster, brokers, order, session.Timeout);
        List<string> failures = [.. first.Silent.Select(each => ClusterIntegrity.Explain(each, order is null ? "Describe" : "Alter"))];
        if (order is null || session.Parsed.GetValue(NoWait) || first.Reports.Count == 0)
            return Complete(session, first, failures);
        ClusterIntegrity last = await WaitAsync(session, cluster, first);
        failures.AddRange(last.Silent.Select(static each => ClusterIntegrity.Explain(each, "Describe")));
        failures.AddRange(new ScrubWatch(first).Incomplete(last));
        return Complete(session, last, failures);
    }

    private static IntegrityOrder? OrderOf(Session session)
    {
        if (session.Parsed.GetValue(Status))
            return Array.Find<Option>([Rate, NoWait, ForgetFiles], session.IsSpecified) is { } other
                ? throw new UsageException($"--status starts no pass, and cannot be combined with {other.Name}")
                : null;
        long? rate = session.Parsed.GetValue(Rate) switch
        {
            null => null,
            Unlimited => 0,
            var text when ByteSize.TryParse(text, out long bytes) && bytes > 0 => bytes,
            var text => throw new UsageException($"--rate {text}: expected bytes per second, for example 200M, or '{Unlimited}'"),
        };
        return new IntegrityOrder
        {
            Scrub = new ScrubOrder { BytesPerSecond = rate, ForgetsFiles = session.Parsed.GetValue(ForgetFiles) },
        };
    }

    private static int[] Select(Session session, ClusterDescription cluster)
    {
        int[] all = [.. cluster.Brokers.Concat(cluster.Fenced).Select(static each => each.Id)],
            chosen = [.. (session.Parsed.GetValue(Brokers) ?? []).Distinct()];
        if (chosen.Except(all).ToArray() is [int unknown, ..])
            throw new UsageException($"--broker {unknown}: the cluster has the brokers {string.Join(", ", all.Order())}");
        return chosen.Length > 0 ? chosen : all;
    }

    // Ends when all is read and repaired. Repairs, and brokers that have stopped answering, are waited for only for a while.
    private static async Task<ClusterIntegrity> WaitAsync(Session session, ClusterDescription cluster, ClusterIntegrity first)
    {
        var watch = new ScrubWatch(first);
        var progress = new ProgressLine("scrubbing", Terminal.IsInteractive ? Console.Error : null, session.Time);
        (ClusterIntegrity now, long lastRead, TimeSpan pause) = (first with { Silent = [] }, session.Time.GetTimestamp(), FirstPause);
        try
        {
            while (watch.IsReading(now) || session.Time.GetElapsedTime(lastRead) < PatienceWith(session, now))
            {
                await Task.Delay(pause, session.Time, session.Cancellation);
                pause = pause < LongestPause ? pause * 1.2 : LongestPause;
                now = await ClusterIntegrity.AskAsync(session, cluster, [.. first.Reports.Keys], null, session.Timeout);
                lastRead = watch.IsReading(now) ? session.Time.GetTimestamp() : lastRead;
                Show(progress, now);
            }

            return now;
        }
        catch (OperationCanceledException)
        {
            progress.End();
            Console.Error.WriteLine("The pass goes on. 'moldau cluster scrub --status' shows how far it is.");
            throw;
        }
        finally
        {
            progress.End();
        }
    }

    private static TimeSpan PatienceWith(Session session, ClusterIntegrity now) =>
        ScrubWatch.IsRepairing(now) ? RepairPatience
        : now.Silent.Count > 0 ? session.Timeout
        : TimeSpan.Zero;

    private static void Show(ProgressLine progress, ClusterIntegrity now)
    {
        DirectoryPass[] passes = [.. now.Reports.Values.SelectMany(static report => report.Passes)];
        long done = passes.Sum(static pass => pass.BytesDone),
            total = passes.Sum(static pass => pass.BytesTotal);
        progress.Show(done, total, $"{ByteSize.Text(done)} of {ByteSize.Text(total)}, damaged: {OpenIn(now)}");
    }

    private static int OpenIn(ClusterIntegrity integrity) =>
        integrity.Damage.Count(static each => each.Entry.IsOpen) + integrity.Reports.Values.Sum(static report => report.OmittedRanges);

    private static int Complete(Session session, ClusterIntegrity integrity, List<string> failures)
    {
        bool isHealthy = failures.Count == 0 && OpenIn(integrity) == 0;
        if (session.Json)
            JsonText.Write(
                new JsonObject
                {
                    ["healthy"] = isHealthy,
                    ["passes"] = IntegrityTables.Passes(integrity).ToJson(),
                    ["damage"] = IntegrityTables.Damage(integrity.Damage).ToJson(),
                    ["notChecked"] = JsonArrays.Of(failures),
                }
            );
        else if (integrity.Reports.Count > 0)
            Write(integrity);
        failures.ForEach(Terminal.Error);
        if (integrity.Reports.Values.Sum(static report => report.OmittedRanges) is > 0 and int omitted)
            Terminal.Warning($"{omitted} further damaged ranges are not listed");
        return isHealthy ? ExitCode.Success : ExitCode.Failure;
    }

    private static void Write(ClusterIntegrity integrity)
    {
        IntegrityTables.Passes(integrity).WriteNames();
        if (integrity.Damage.Any())
            IntegrityTables.Damage(integrity.Damage).WriteNames();
        int open = OpenIn(integrity),
            repaired = integrity.Damage.Count(static each => each.Entry.State == DamageStates.Repaired);
        bool isReading = integrity.Reports.Values.SelectMany(static report => report.Passes).Any(static pass => pass.IsRunning);
        Console.Error.WriteLine(
            $"Damaged{(isReading ? " so far" : "")}: {open}. Repaired since the brokers started: {repaired}."
                + (open > 0 ? " 'moldau doctor' says what helps." : "")
        );
    }
}
