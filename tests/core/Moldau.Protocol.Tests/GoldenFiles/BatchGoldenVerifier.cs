using System.Text.Json;
using Moldau.Protocol.Batches;

namespace Moldau.Protocol.Tests.GoldenFiles;

/// <summary>
/// Runs golden files of record batches: <c>batches.jsonl</c> has decoded batches, <c>bad-batches.jsonl</c> and <c>compression.jsonl</c>
/// have unusual batches with the result of reading and of producing them in Kafka. Each line is one case, which fails at the first
/// difference. A result that is stricter than Kafka's by one of the rules of <see cref="StricterRule"/> counts as right.
/// </summary>
internal sealed class BatchGoldenVerifier
{
    private const string Decoded = "batches.jsonl";

    private readonly SortedDictionary<StricterRule, int> stricter = [];

    /// <summary>Gets the names of the files that this verifier can run.</summary>
    public static IReadOnlyList<string> FileNames { get; } = [Decoded, "bad-batches.jsonl", "compression.jsonl"];

    /// <summary>Gets how many right results were stricter than Kafka's, by rule.</summary>
    public IReadOnlyDictionary<StricterRule, int> Stricter => stricter;

    /// <summary>Adds the checks for record batches to <paramref name="verifier"/>.</summary>
    public void AddTo(GoldenVerifier verifier)
    {
        foreach (string name in FileNames)
            verifier.FileChecks[name] = Verify;
    }

    /// <summary>Runs the cases of one of <see cref="FileNames"/>, one JSON object per line.</summary>
    /// <exception cref="InvalidDataException">A line is not JSON.</exception>
    public void Verify(TextReader lines, GoldenCount count)
    {
        Invariant.That(FileNames.Contains(count.File));
        for (int number = 1; lines.ReadLine() is { } line; number++)
        {
            if (line.Length == 0)
                continue;
            using JsonDocument document = Parse(line, number, count.File);
            JsonElement root = document.RootElement;
            string? difference = count.File == Decoded ? GoldenBatch.Difference(root) : UnusualCase(root);
            if (difference is null)
                count.AddRight();
            else
                count.AddWrong($"{count.File}:{number} {root.GetProperty("name").GetString()}: {difference}");
        }
    }

    private string? UnusualCase(JsonElement root)
    {
        // Cases about lengths have no bytes, and null records contain no batch.
        if (!root.TryGetProperty("hex", out JsonElement hex) || hex.ValueKind == JsonValueKind.Null)
            return null;
        byte[] bytes = Convert.FromHexString(hex.GetString()!);
        string? difference = root.TryGetProperty("read", out JsonElement read) ? GoldenRead.Difference(bytes, read) : null;
        if (difference is not null)
            return $"read: {difference}";
        difference = GoldenProduce.Difference(bytes, root, out StricterRule rule);
        if (difference is not null)
            return $"produce: {difference}";
        if (rule != StricterRule.None)
            stricter[rule] = stricter.GetValueOrDefault(rule) + 1;
        return null;
    }

    private static JsonDocument Parse(string line, int number, string file)
    {
        try
        {
            return JsonDocument.Parse(line);
        }
        catch (JsonException error)
        {
            throw new InvalidDataException($"{file}:{number} is not JSON: {error.Message}", error);
        }
    }
}
