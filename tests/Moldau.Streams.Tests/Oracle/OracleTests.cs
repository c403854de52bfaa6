using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests.Oracle;

/// <summary>Compares all topics with those of Kafka Streams, to the byte: results, repartition topics and changelogs, with their timestamps.</summary>
public sealed class OracleTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Oracle");

    [Fact]
    public Task Recorded_answers_of_Kafka_Streams_are_ours() => CompareAsync(File.ReadAllLines(Path.Combine(Folder, "answers.txt")));

    /// <summary>MOLDAU_ORACLE chooses the cases as FIRST-LAST. MOLDAU_ORACLE_ANSWERS names a file for the answers.</summary>
    [Fact]
    [Trait("category", "long")]
    public async Task Generated_topologies_give_the_results_of_Kafka_Streams()
    {
        string? libraries = FindLibraries();
        Assert.SkipWhen(libraries is null, "../shared/peers/kafka is not there");
        int[] range = [.. (Environment.GetEnvironmentVariable("MOLDAU_ORACLE") ?? "1000-1299").Split('-').Select(int.Parse)];
        string[] cases =
        [
            .. Enumerable.Range(range[0], range[1] - range[0] + 1).SelectMany(static seed => new CaseGenerator(seed).Generate()),
        ];
        string[] answers = await AskAsync(libraries!, cases);
        if (Environment.GetEnvironmentVariable("MOLDAU_ORACLE_ANSWERS") is { } file)
            await File.WriteAllLinesAsync(file, answers);
        Assert.Equal(cases, answers.Where(static line => !line.StartsWith("out ", StringComparison.Ordinal)));
        await CompareAsync(answers);
    }

    private static string? FindLibraries()
    {
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            string path = Path.Combine(folder.FullName, "shared", "peers", "kafka", "libs");
            if (Directory.Exists(path))
                return path;
        }

        return null;
    }

    private static async Task<string[]> AskAsync(string libraries, string[] cases)
    {
        DirectoryInfo state = Directory.CreateTempSubdirectory("moldau-oracle");
        string classes = $"{libraries}/4.3/*{Path.PathSeparator}{libraries}/common/*";
        string[] arguments =
        [
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dlog4j2.level=OFF",
            "-cp",
            classes,
            Path.Combine(Folder, "Oracle.java"),
            state.FullName,
        ];
        var start = new ProcessStartInfo("java", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process java = Process.Start(start)!;
        try
        {
            (Task<string> output, Task<string> errors) = (java.StandardOutput.ReadToEndAsync(), java.StandardError.ReadToEndAsync());
            Task writing = java
                .StandardInput.WriteAsync(string.Join('\n', cases))
                .ContinueWith(_ => java.StandardInput.Close(), TaskScheduler.Default);
            await java.WaitForExitAsync().WaitAsync(TimeSpan.FromHours(1));
            Assert.True(java.ExitCode == 0, await errors);
            await writing;
            return (await output).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        }
        finally
        {
            java.Kill();
            state.Delete(recursive: true);
        }
    }

    private static async Task CompareAsync(string[] answers)
    {
        Assert.NotEmpty(answers);
        List<string> differences = [];
        for (int start = 0, end; start < answers.Length; start = end + 1)
        {
            end = Array.IndexOf(answers, "end", start);
            ILookup<string, string[]> lines = answers[start..end].Select(static line => line.Split(' ')).ToLookup(static line => line[0]);
            Dictionary<string, string[]> theirs = lines["out"].ToDictionary(static line => line[1], static line => line[2..]);
            Dictionary<string, string[]> ours = await RunAsync(lines);
            differences.AddRange(
                from topic in theirs.Keys.Union(ours.Keys)
                let written = ours.GetValueOrDefault(topic, [])
                let expected = Comparable(topic, theirs.GetValueOrDefault(topic, []), written, lines)
                let actual = Comparable(topic, written, written, lines)
                where expected != actual
                select $"{answers[start]}, {topic}\n  Java: {expected}\n  ours: {actual}"
            );
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Leaves out what may differ, each for a reason.</summary>
    private static string Comparable(string topic, IEnumerable<string> records, string[] ours, ILookup<string, string[]> lines)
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

        // Kafka Streams also logs and numbers the records of a join that its store refuses. The number is the last byte of the key here.
        if (
            topic.EndsWith("-this-join-store-changelog", StringComparison.Ordinal)
            || topic.EndsWith("-other-join-store-changelog", StringComparison.Ordinal)
        )
            records = records.Select(Unnumbered).Intersect(ours.Select(Unnumbered)).Order(StringComparer.Ordinal);

        // The moment at which a record without a partner is sent.
        if (lines["case"].Single()[^1] == "unordered")
            records = records.Order(StringComparer.Ordinal);
        return string.Join(' ', records);

        static string Unnumbered(string record) => Regex.Replace(record, "(%..|.)=", "=");
    }

    private static async Task<Dictionary<string, string[]>> RunAsync(ILookup<string, string[]> lines)
    {
        Topology topology = CaseTopology.Build(lines["op"]);
        var driver = new TopologyDriver(topology);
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
