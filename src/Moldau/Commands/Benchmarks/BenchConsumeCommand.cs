using System.CommandLine;
using Moldau.Client.Consuming;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Benchmarks;

/// <summary><c>moldau bench consume</c>.</summary>
internal static class BenchConsumeCommand
{
    private const int PollRecordsMax = 10_000;
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    private static readonly Option<string> Data = new("--data")
    {
        Description = "How much data to write first. It is read again and again until the time is over.",
        HelpName = "BYTES",
        DefaultValueFactory = static _ => "256M",
    };

    public static Command Create()
    {
        Command command = BenchOptions.AddTo(
            new Command("consume", "Measure how many records one consumer can read. They were just written, and are probably in memory.")
        );
        command.Add(Data);
        return Session
            .SetAction(command, RunAsync)
            .WithExamples("moldau bench consume", "moldau bench consume --record-size 100 -X fetch.max.bytes=10000000");
    }

    private static async Task<int> RunAsync(Session session)
    {
        (TimeSpan warmUp, TimeSpan measured) = BenchOptions.TimesOf(session.Parsed);
        int recordBytes = BenchOptions.RecordBytesOf(session.Parsed, least: 1);
        if (!ByteSize.TryParse(session.Parsed.GetValue(Data)!, out long bytes) || bytes < recordBytes)
            throw new UsageException($"--data {session.Parsed.GetValue(Data)}: expected at least the size of a record, for example 256M");
        await using BenchTopic topic = await BenchTopic.CreateAsync(session);
        await using (var load = new RecordLoad(session, topic, recordBytes))
            await load.RunAsync(TimeArgument.LongestWait, bytes / recordBytes, latencies: null);
        await using var consumer = new Consumer(
            session.Client,
            session.Properties.ApplyTo(new ConsumerOptions { PollRecordsMax = PollRecordsMax }) with
            {
                GroupId = null,
                AutoCommit = false,
            }
        );
        consumer.Assign(topic.Partitions);
        await ReadAsync(session, consumer, topic, bytes / recordBytes, warmUp);
        (long records, TimeSpan took) = await ReadAsync(session, consumer, topic, bytes / recordBytes, measured);
        var report = new BenchReport("consume");
        report.AddThroughput(records, recordBytes, took);
        report.Write(session.Json);
        return ExitCode.Success;
    }

    // Reads the topic from its beginning until the time is over, several times if it is short.
    private static async Task<(long Records, TimeSpan Took)> ReadAsync(
        Session session,
        Consumer consumer,
        BenchTopic topic,
        long total,
        TimeSpan time
    )
    {
        long start = session.Time.GetTimestamp(),
            records = 0,
            left = 0;
        while (session.Time.GetElapsedTime(start) < time)
        {
            if (left <= 0)
            {
                foreach (TopicPartition partition in topic.Partitions)
                    consumer.Seek(partition, 0);
                left = total;
            }

            int count = (await consumer.PollAsync(PollTimeout, session.Cancellation)).Count;
            records += count;
            left -= count;
        }

        return (records, session.Time.GetElapsedTime(start));
    }
}
