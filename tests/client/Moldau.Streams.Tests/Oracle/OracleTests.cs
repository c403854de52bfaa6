using System.Text;
using System.Text.RegularExpressions;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol.Batches;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests.Oracle;

/// <summary>Compares all topics with those of Kafka Streams, to the byte: results, repartition topics and changelogs, with their timestamps.</summary>
public sealed class OracleTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Oracle");

    [Fact]
    public async Task Recorded_answers_of_Kafka_Streams_are_ours() =>
        Assert.Equal(6, await CompareAsync(await File.ReadAllLinesAsync(Path.Combine(Folder, "answers.txt"))));

    /// <summary>MOLDAU_FIRST_SEED and MOLDAU_ORACLE_CASES or MOLDAU_MINUTES choose the cases. MOLDAU_ORACLE_ANSWERS names a file for the answers.</summary>
    [Fact]
    [Trait("category", "long")]
    public async Task Generated_topologies_give_the_results_of_Kafka_Streams()
    {
        using var oracle = new JavaOracle(KafkaPeer.Require().Distribution.ToolsClassPath, Path.Combine(Folder, "Oracle.java"));
        await using TextWriter recorded = Environment.GetEnvironmentVariable("MOLDAU_ORACLE_ANSWERS") is { } file
            ? File.CreateText(file)
            : TextWriter.Null;
        int improved = 0;
        await SeedSeries.RunAsync(
            SeedSeries.Setting("MOLDAU_FIRST_SEED", 1000),
            SeedSeries.Setting("MOLDAU_ORACLE_CASES", 300),
            async seed =>
            {
                string[] lines = [.. new CaseGenerator(seed).Generate()];
                string[] answer = await oracle.AskAsync(lines);
                await recorded.WriteLineAsync(string.Join('\n', answer));
                Assert.DoesNotContain(answer, static line => line.StartsWith("error ", StringComparison.Ordinal));
                Assert.Equal(lines, answer.Where(static line => !line.StartsWith("out ", StringComparison.Ordinal)));
                improved += await CompareAsync(answer);
            }
        );
        Console.WriteLine($"{improved} cases agree only without watermarks");
    }

    /// <returns>The number of cases that agree only without watermarks.</returns>
    private static async Task<int> CompareAsync(string[] answers)
    {
        int improved = 0;
        Assert.NotEmpty(answers);
        List<string> differences = [];
        for (int start = 0, end; start < answers.Length; start = end + 1)
        {
            end = Array.IndexOf(answers, "end", start);
            ILookup<string, string[]> lines = answers[start..end].Select(static line => line.Split(' ')).ToLookup(static line => line[0]);

            // Watermarks keep records that Kafka Streams drops or joins by chance. Such a case must agree without them.
            if ((await DifferencesAsync(answers[start], lines, ignoresWatermarks: false)).Length == 0)
                continue;
            Assert.Contains(lines["op"], static op => op[2] is "pair" or "lookup" or "hopping" or "sliding" or "session");
            improved++;
            differences.AddRange(await DifferencesAsync(answers[start], lines, ignoresWatermarks: true));
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        return improved;
    }

    private static async Task<string[]> DifferencesAsync(string name, ILookup<string, string[]> lines, bool ignoresWatermarks)
    {
        Dictionary<string, string[]> theirs = lines["out"].ToDictionary(static line => line[1], static line => line[2..]);
        Dictionary<string, string[]> ours = await RunAsync(lines, ignoresWatermarks);
        return
        [
            .. from topic in theirs.Keys.Union(ours.Keys)
            where !Regex.IsMatch(topic, "-(replaced|grouped)-rows-changelog$")
            let expected = Comparable(topic, Kept(topic, theirs.GetValueOrDefault(topic, []), lines), lines)
            let actual = Comparable(topic, ours.GetValueOrDefault(topic, []), lines)
            where expected != actual
            select $"{name}, {topic}\n  Java: {expected}\n  ours: {actual}",
        ];
    }

    /// <summary>Returns the join of streams whose records a changelog has, if any.</summary>
    private static string[]? JoinOf(string topic, ILookup<string, string[]> lines) =>
        lines["op"]
            .FirstOrDefault(op => op[2] == "pair" && Regex.IsMatch(topic, $"^app-{op[1]}(-outer)?-(this|other)-join-store-changelog$"));

    /// <summary>Leaves out what Kafka Streams logs although the store of a join never returns it: tombstones, and records that have expired.</summary>
    private static IEnumerable<string> Kept(string topic, string[] records, ILookup<string, string[]> lines)
    {
        if (JoinOf(topic, lines) is not { } join)
            return records;
        long retentionMs = Math.Max(1, join[6..9].Sum(long.Parse));
        string[] values = Array.FindAll(records, static record => !record.Contains("=~", StringComparison.Ordinal));
        return values.Where((record, index) => TimeOf(record) > values[..(index + 1)].Max(TimeOf) - retentionMs);

        static long TimeOf(string record) => long.Parse(record.Split('@')[1]);
    }

    /// <summary>Leaves out what may differ. docs/reference/streams/migration.md lists each of these.</summary>
    private static string Comparable(string topic, IEnumerable<string> records, ILookup<string, string[]> lines)
    {
        // Our answers that only remove a stale result (SubscriptionAnswer.OnlyIfJoined), whose first byte is 0x40.
        if (topic.EndsWith("-response-topic", StringComparison.Ordinal))
            records = records.Where(static record => !record.Contains("=%40", StringComparison.Ordinal));

        // In a changelog, the times of tombstones and sessions are never read.
        bool hasSessions = lines["op"].Any(op => op[2] == "session" && topic == $"app-{op[1]}-changelog");
        if (topic.EndsWith("-changelog", StringComparison.Ordinal))
            records = records.Select(record =>
                hasSessions || record.Contains("=~", StringComparison.Ordinal) ? record.Split('@')[0] : record
            );

        // The expired records take sequence numbers too, which are the last four bytes of the key.
        if (JoinOf(topic, lines) is not null)
            records = records.Select(static record => Regex.Replace(record, "(%..|[^%]){4}=", "="));

        // The moment at which a record without a partner is sent, and deleted from its store. All other records keep their order.
        if (lines["op"].FirstOrDefault(static op => op[2] == "pair" && op[5] != "inner") is { } outer)
        {
            string? mark =
                topic == $"o{outer[1]}" ? "_"
                : topic.EndsWith("-shared-join-store-changelog", StringComparison.Ordinal) ? "=~"
                : null;
            records = records.OrderBy(
                record => mark is not null && record.Contains(mark, StringComparison.Ordinal) ? record : "",
                StringComparer.Ordinal
            );
        }

        return string.Join(' ', records);
    }

    private static async Task<Dictionary<string, string[]>> RunAsync(ILookup<string, string[]> lines, bool ignoresWatermarks)
    {
        Topology topology = CaseTopology.Build(lines["op"]);
        var driver = new TopologyDriver(topology, new() { IgnoresWatermarks = ignoresWatermarks });
        foreach ((int index, string[] line) in lines["in"].Index())
        {
            await driver.WriteAsync(
                new ProducerRecord(line[1], Bytes(line[2]), Bytes(line[3]))
                {
                    Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(line[4])),
                }
            );

            // Kafka Streams runs through. Restarts must make no difference.
            if (index % 11 == 10)
                await driver.RestartAsync();
        }

        return topology
            .SubTopologies.SelectMany(static sub => sub.SinkTopics.Concat(sub.Stores.Select(static store => store.Topic)))
            .ToDictionary(
                static topic => topic,
                topic =>
                    driver
                        .Application.Topics.Of(topic)
                        .Select(static record => $"{Show(record.Key)}={Show(record.Value)}@{record.TimestampMs}")
                        .ToArray()
            );

        static NullableBytes Bytes(string text) => text == "~" ? NullableBytes.Null : Encoding.UTF8.GetBytes(text);
    }

    private static string Show(NullableBytes bytes) =>
        !bytes.HasValue
            ? "~"
            : string.Concat(
                bytes
                    .ToArray()!
                    .Select(static b =>
                        b == 0 ? "." : (char.IsAsciiLetterOrDigit((char)b) || "^+-_".Contains((char)b) ? $"{(char)b}" : $"%{b:x2}")
                    )
            );
}
