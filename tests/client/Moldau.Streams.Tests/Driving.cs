using System.Globalization;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Short forms for tests. Times are seconds since 1970.</summary>
internal static class Driving
{
    public static DateTimeOffset At(double seconds) => DateTimeOffset.UnixEpoch + Seconds(seconds);

    /// <summary>Returns seconds as the lines of a test have them, in any culture.</summary>
    public static string SecondsText(double seconds) => seconds.ToString(CultureInfo.InvariantCulture);

    public static TimeSpan Seconds(double seconds) => TimeSpan.FromMilliseconds((long)Math.Round(seconds * 1000));

    public static Topology Build(Action<TopologyBuilder> define)
    {
        var app = new TopologyBuilder("app", ShopJson.Serdes);
        define(app);
        return app.Build();
    }

    public static TopologyDriver Drive(Action<TopologyBuilder> define, TopologyDriverOptions? options = null) =>
        new(Build(define), options);

    /// <summary>Returns a driver whose tasks cache, for <see cref="Append"/> and <see cref="CommitAllAsync"/>.</summary>
    public static TopologyDriver DriveCached(Action<TopologyBuilder> define) => Drive(define, new() { CacheBytes = 1 << 20 });

    /// <summary>Writes records such as "topic key value seconds", in which ~ is null.</summary>
    public static async Task SendAsync(this TopologyDriver driver, params string[] records)
    {
        foreach (string record in records)
            await driver.WriteAsync(Parse(record));
    }

    /// <summary>Writes records without processing them.</summary>
    public static void Append(this TopologyDriver driver, params string[] records)
    {
        foreach (string record in records)
            driver.Application.Append(Parse(record));
    }

    /// <summary>Lets each task process all that it has in one transaction, until none has more.</summary>
    public static async Task CommitAllAsync(this TopologyDriver driver)
    {
        for (bool worked = true; worked; )
        {
            worked = false;
            foreach (MemoryTask task in driver.Application.Tasks)
            {
                task.Poll();
                task.Core.Process(int.MaxValue);
                worked |= task.Core.NeedsCommit;
                await task.CommitAsync(default);
            }
        }
    }

    /// <summary>Removes the entries with some prefixes from the committed offsets, as if an earlier release had written them.</summary>
    public static void DropFromOffsets(this TopologyDriver driver, params string[] prefixes)
    {
        foreach (TaskOffset offset in driver.Application.Committed.Values.ToList())
        {
            OffsetMetadata metadata = OffsetMetadata.Parse(offset.Metadata);
            var entries = metadata
                .Entries.Where(entry => !prefixes.Any(prefix => entry.Key.StartsWith(prefix, StringComparison.Ordinal)))
                .ToDictionary();
            driver.Application.Committed[offset.Partition] = offset with { Metadata = $"{metadata with { Entries = entries }}" };
        }
    }

    /// <summary>Returns the new records of a topic as "key value".</summary>
    public static async Task<string[]> TakeAsync<TValue>(this TopologyDriver driver, string topic) =>
        [
            .. (await driver.ReadAsync<string, TValue>(topic)).Select(static record =>
                $"{record.Key ?? "~"} {(record.HasValue ? record.Value : "~")}"
            ),
        ];

    public static Task<string[]> TakeAsync(this TopologyDriver driver, string topic = "out") => driver.TakeAsync<string>(topic);

    /// <summary>Returns the new records of a topic as "key start-end value".</summary>
    public static async Task<string[]> TakeWindowsAsync<TValue>(this TopologyDriver driver, string topic = "out") =>
        [
            .. from record in await driver.ReadAsync<Windowed<string>, TValue>(topic)
            let start = SecondsText(record.Key.Start.ToUnixTimeMilliseconds() / 1000.0)
            let end = SecondsText(record.Key.End.ToUnixTimeMilliseconds() / 1000.0)
            let window = $"{start}-{end}"
            select $"{record.Key.Key} {window} {(record.HasValue ? record.Value : "~")}",
        ];

    private static ProducerRecord Parse(string record)
    {
        string[] parts = record.Split(' ');
        return new ProducerRecord(parts[0], Bytes(parts[1]), Bytes(parts[2]))
        {
            Timestamp = At(parts.Length > 3 ? double.Parse(parts[3], CultureInfo.InvariantCulture) : 0),
        };

        static byte[]? Bytes(string text) => text == "~" ? null : Encoding.UTF8.GetBytes(text);
    }
}
