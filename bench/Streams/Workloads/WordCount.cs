namespace Moldau.Streams.Bench.Workloads;

/// <summary>Generates lines of ten words, whose frequencies follow Zipf's law, and counts each word.</summary>
internal sealed class WordCount(long startMs) : Workload("lines")
{
    private const int Vocabulary = 50_000,
        WordsPerLine = 10,
        LinesPerMs = 10;

    private readonly Random random = new(1);
    private readonly string[] words = [.. Enumerable.Range(0, Vocabulary).Select(static rank => $"word{rank}")];
    private readonly long[] counts = new long[Vocabulary];
    private long lines;

    public override InputRecord Next()
    {
        string[] line = new string[WordsPerLine];
        for (int i = 0; i < line.Length; i++)
        {
            int rank = (int)Math.Pow(Vocabulary, random.NextDouble());
            counts[rank]++;
            line[i] = words[rank];
        }

        lines++;
        return new InputRecord("lines", Key(lines), Text(string.Join(' ', line)), startMs + (lines / LinesPerMs));
    }

    public override ResultDigest Expected()
    {
        var results = new ResultDigest(isTable: true);
        foreach ((string word, long count) in words.Zip(counts).Where(static row => row.Second > 0))
            results.Add(Text(word), Value(count));
        return results;
    }
}
