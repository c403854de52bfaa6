using System.CommandLine;
using Moldau.Commands.Topics;
using Moldau.Operations;
using Moldau.Operations.Formats;

namespace Moldau.Commands.Benchmarks;

/// <summary>The options that the benchmarks share.</summary>
internal static class BenchOptions
{
    private const int RecordBytesMax = 16 * 1024 * 1024,
        PartitionsMax = 10_000;

    public static readonly Option<double> Seconds = new("--seconds")
    {
        Description = "How long to measure.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 10,
    };
    public static readonly Option<double> WarmUp = new("--warm-up")
    {
        Description = "How long to run before the measurement begins, in seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 3,
    };
    public static readonly Option<string> RecordSize = new("--record-size")
    {
        Description = "The size of a record's value.",
        HelpName = "BYTES",
        DefaultValueFactory = static _ => "1K",
    };
    public static readonly Option<string> Payload = new Option<string>("--payload")
    {
        Description = "What values hold: random bytes, which cannot be compressed, or text like that of orders in JSON.",
        DefaultValueFactory = static _ => "random",
    }.AcceptOnlyFromAmong("random", "text");
    public static readonly Option<string> DataMax = new("--data-max")
    {
        Description = "End early after this much data, so that a fast cluster does not fill its disks.",
        HelpName = "BYTES",
        DefaultValueFactory = static _ => "4G",
    };
    public static readonly Option<int> Partitions = new("--partitions", "-p")
    {
        Description = "The partitions of the topic that is created for the benchmark.",
        HelpName = "N",
        DefaultValueFactory = static _ => 6,
    };
    public static readonly Option<string[]> Configs = new("--config", "-c")
    {
        Description = "Set a configuration key of the topic; repeatable. 'moldau config docs --kind topic' lists the keys.",
        HelpName = "KEY=VALUE",
    };

    /// <summary>Adds the options to a command.</summary>
    public static Command AddTo(Command command)
    {
        foreach (Option option in (Option[])[Seconds, WarmUp, RecordSize, Payload, Partitions, TopicCreateCommand.Replication, Configs])
            command.Add(option);
        return command;
    }

    /// <summary>Returns the time to measure, and the time before.</summary>
    /// <exception cref="UsageException">A number is out of range.</exception>
    public static (TimeSpan WarmUp, TimeSpan Measured) TimesOf(ParseResult parsed) =>
        (
            TimeArgument.Period(WarmUp.Name, parsed.GetValue(WarmUp), TimeSpan.FromSeconds(1), "seconds"),
            TimeArgument.Wait(Seconds.Name, parsed.GetValue(Seconds))
        );

    /// <summary>Returns the size of a record's value.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="least">The smallest size.</param>
    /// <exception cref="UsageException">The size is out of range.</exception>
    public static int RecordBytesOf(ParseResult parsed, int least) =>
        ByteSize.TryParse(parsed.GetValue(RecordSize)!, out long bytes) && bytes >= least && bytes <= RecordBytesMax
            ? (int)bytes
            : throw new UsageException(
                $"--record-size {parsed.GetValue(RecordSize)}: expected {least} to {RecordBytesMax} bytes, for example 1K"
            );

    /// <summary>Returns the values to write.</summary>
    public static RandomRecords ValuesOf(ParseResult parsed, int recordBytes) =>
        new(recordBytes, isText: parsed.GetValue(Payload) == "text");

    /// <summary>Returns how much data to write at most.</summary>
    /// <exception cref="UsageException">The size is invalid.</exception>
    public static long DataMaxOf(ParseResult parsed) =>
        ByteSize.TryParse(parsed.GetValue(DataMax)!, out long bytes) && bytes > 0
            ? bytes
            : throw new UsageException($"--data-max {parsed.GetValue(DataMax)}: expected a size, for example 4G");

    /// <summary>Returns the number of partitions.</summary>
    /// <exception cref="UsageException">The number is out of range.</exception>
    public static int PartitionsOf(ParseResult parsed) =>
        parsed.GetValue(Partitions) is var number and > 0 and <= PartitionsMax
            ? number
            : throw new UsageException($"--partitions: expected 1 to {PartitionsMax}");
}
