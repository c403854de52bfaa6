using System.Text.Json;

namespace Moldau.Fuzz.Inputs;

/// <summary>
/// Stored inputs: the golden cases of the protocol tests, and <c>corpus/found.tsv</c> with inputs of earlier findings. Each of its lines
/// has the name of a target, a tab, and bytes in hexadecimal.
/// </summary>
internal static class Corpus
{
    /// <summary>Returns the inputs of earlier findings, which every test run repeats.</summary>
    public static IEnumerable<(string Target, byte[] Bytes)> Found() =>
        File.ReadLines(Path.Combine(AppContext.BaseDirectory, "corpus", "found.tsv"))
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split('\t'))
            .Select(parts => (parts[0], Convert.FromHexString(parts[1])));

    /// <summary>Returns the golden batches of all formats.</summary>
    public static IReadOnlyList<byte[]> GoldenBatches() => [.. Lines(Path.Combine("records", "batches.jsonl")).Select(Hex)];

    /// <summary>Returns the golden messages by the name of their target.</summary>
    public static ILookup<string, byte[]> GoldenMessages() =>
        Lines("messages.jsonl").ToLookup(line => $"{line.GetProperty("m")}.{line.GetProperty("v")}", Hex);

    private static byte[] Hex(JsonElement line) => Convert.FromHexString(line.GetProperty("hex").GetString()!);

    private static IEnumerable<JsonElement> Lines(string file) =>
        File.ReadLines(Path.Combine(AppContext.BaseDirectory, "golden", file))
            .Where(line => line.Length > 0)
            .Select(line => JsonElement.Parse(line));
}
