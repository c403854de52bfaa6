using System.CommandLine;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Insight;
using Moldau.Output;
using Moldau.Security.Sasl;

namespace Moldau.Commands.Insight;

/// <summary>Reads the reports of the brokers for a command, and says what is missing in them.</summary>
internal static class InsightReading
{
    public static readonly Option<double> Interval = new("--interval", "-i")
    {
        Description = "The length of the measurement, in seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 2,
    };

    /// <summary>How long a broker may take unless <c>--timeout</c> is given: these commands are used when something hangs.</summary>
    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromSeconds(5);

    public static Task<ClusterInsight> ReadAsync(Session session, InsightParts parts) =>
        InsightReader.ReadAsync(session, parts, DeadlineOf(session));

    /// <summary>Returns the rates during <see cref="Interval"/>.</summary>
    public static Task<ClusterInsight> MeasureAsync(Session session, InsightParts parts) =>
        InsightReader.MeasureAsync(session, parts, IntervalOf(session), DeadlineOf(session));

    /// <exception cref="UsageException">The interval is out of range.</exception>
    public static TimeSpan IntervalOf(Session session) =>
        session.Parsed.GetValue(Interval) is > 0 and <= 3600 and var seconds
            ? TimeSpan.FromSeconds(seconds)
            : throw new UsageException("--interval: expected more than 0 and at most 3600 seconds");

    /// <summary>Writes what has been read, if anything, and then a line for each gap. Fails if a broker is missing.</summary>
    public static int Show(ClusterInsight insight, Action write)
    {
        if (insight.IsAvailable)
            write();
        foreach (string gap in insight.Gaps.Select(static gap => SafeText.OneLine(gap)))
        {
            if (insight.IsAvailable)
                Terminal.Warning(gap);
            else
                Terminal.Error(gap);
        }

        return insight.Silent.Count == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    /// <summary>Returns the value of an option that limits the number of rows.</summary>
    /// <exception cref="UsageException">The value is not positive.</exception>
    public static int RowsOf(Session session, Option<int> option) =>
        session.Parsed.GetValue(option) is > 0 and var rows ? rows : throw new UsageException($"{option.Name}: must be greater than 0");

    private static TimeSpan DeadlineOf(Session session) => session.IsTimeoutGiven ? session.Timeout : DefaultDeadline;
}
