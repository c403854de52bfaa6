using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Connect.Tests.Oracle;

/// <summary>Compares the bytes of our converters and transformations with those of Kafka's, for generated schemas, values and configurations.</summary>
public sealed class JavaOracleTests
{
    private const int RecordedTrials = 2000;

    private static readonly string Folder = Path.Join(RepositoryFolder.Root, "tests", "connect", "Moldau.Connect.Tests", "Oracle");
    private static readonly string Recording = Path.Join(Folder, "recorded.jsonl.br");

    [Fact]
    public void Recorded_trials_give_the_bytes_of_Kafka()
    {
        using StreamReader lines = new(new BrotliStream(File.OpenRead(Recording), CompressionMode.Decompress));
        AssertEqual([.. lines.ReadToEnd().Split('\n').Chunk(2).Select(static pair => (pair[0], pair[1]))]);
    }

    /// <summary>Runs <c>MOLDAU_SEEDS</c> thousand trials from <c>MOLDAU_FIRST_SEED</c> on. With <c>MOLDAU_WRITE_GOLDEN=1</c> it records the first.</summary>
    [Fact]
    [Trait("category", "long")]
    public async Task New_trials_give_the_bytes_of_Kafka()
    {
        string? avro = PeerLocator.InShared("peers/debezium/avro");
        Assert.SkipWhen(avro is null || PeerLocator.Kafka is null, PeerLocator.AbsenceOf("peers/debezium/avro"));
        // For its JDK: Java has changed its text of doubles and the size of copied maps in version 19.
        Assert.SkipWhen(OpenSearchServer.Absence is not null, $"{OpenSearchServer.Absence}");
        string[] trials =
        [
            .. Enumerable
                .Range(Variable("MOLDAU_FIRST_SEED", 0), 1000 * Variable("MOLDAU_SEEDS", 10))
                .Select(static seed => JsonSerializer.Serialize(new TrialGenerator(seed).Create())),
        ];
        (string input, string output) = (Path.GetTempFileName(), Path.GetTempFileName());
        try
        {
            await File.WriteAllLinesAsync(input, trials);
            string[] arguments =
            [
                "-Duser.timezone=UTC",
                "-Duser.language=en",
                "-Duser.country=US",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                $"{PeerLocator.Kafka!.ToolsClassPath}:{avro}/*",
                Path.Join(Folder, "ConnectOracle.java"),
                input,
                output,
            ];
            (
                await ChildProcess.RunAsync(
                    ChildProcess.Describe(OpenSearchServer.Java, arguments),
                    timeout: TimeSpan.FromMinutes(10),
                    token: TestContext.Current.CancellationToken
                )
            ).Succeeded();
            (string, string)[] results = [.. trials.Zip(await File.ReadAllLinesAsync(output))];
            if (Variable("MOLDAU_WRITE_GOLDEN", 0) == 1)
                Record(results[..RecordedTrials]);
            AssertEqual(results);
        }
        finally
        {
            File.Delete(input);
            File.Delete(output);
        }
    }

    private static void AssertEqual((string Trial, string Outcome)[] results)
    {
        string[] differences =
        [
            .. from result in results
            let trial = JsonSerializer.Deserialize<Trial>(result.Trial)!
            let difference = Difference(JsonSerializer.Deserialize<Outcome>(result.Outcome)!, trial.Run())
            where difference is not null
            orderby result.Trial.Length
            select $"{difference}\n  in {Regex.Unescape(result.Trial)}",
        ];
        Assert.True(
            differences.Length == 0,
            $"{differences.Length} of {results.Length} trials differ:\n{string.Join('\n', differences.Take(25))}"
        );
        // A generator whose trials all fail would compare nothing.
        Assert.InRange(
            results.Count(static result => result.Outcome.StartsWith("{\"Error\"", StringComparison.Ordinal)),
            1,
            results.Length / 4
        );
    }

    private static string? Difference(Outcome kafka, Outcome ours)
    {
        if (kafka.Error is not null || ours.Error is not null)
            return kafka.Error is not null && (ours.Error is not null || IsFaultOfKafka(kafka.Error))
                ? null
                : $"Kafka: {kafka.Error ?? "no error"}; ours: {ours.Error ?? "no error"}";
        // The stand-in gives the entries of all maps one name, and so one type, also where their keys or values differ.
        if (ours.AvroSchema?.Contains("MapEntry2", StringComparison.Ordinal) == true)
            return null;
        // The stand-in for Confluent's converter orders the properties of a decimal otherwise.
        if (!JsonNode.DeepEquals(JsonNode.Parse(kafka.AvroSchema ?? "null"), JsonNode.Parse(ours.AvroSchema ?? "null")))
            return $"Kafka: {kafka.AvroSchema}\n ours: {ours.AvroSchema}";
        return
            Parts(kafka).Zip(Parts(ours)).FirstOrDefault(static pair => pair.First != pair.Second) is var (expected, actual)
            && expected != actual
            ? $"Kafka: {expected}\n ours: {actual}"
            : null;

        static string?[] Parts(Outcome outcome) => [outcome.Topic, string.Join('|', outcome.Headers), outcome.Value, outcome.Key];
    }

    // Where Kafka cannot write what its own transformation has made, ours can. The reference of Connect lists these cases.
    private static bool IsFaultOfKafka(string error) =>
        error.Contains("Decimal value has mismatching scale", StringComparison.Ordinal)
        || error.Contains("Cannot list fields on non-struct type", StringComparison.Ordinal);

    private static void Record((string Trial, string Outcome)[] results)
    {
        using StreamWriter lines = new(new BrotliStream(File.Create(Recording), CompressionLevel.SmallestSize));
        lines.Write(string.Join('\n', results.SelectMany(static result => new[] { result.Trial, result.Outcome })));
    }

    private static int Variable(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;
}
