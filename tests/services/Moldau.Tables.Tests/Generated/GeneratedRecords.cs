using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;

namespace Moldau.Tables.Tests.Generated;

/// <summary>Generates the records of a topic in waves, and knows the rows that they must give.</summary>
internal abstract class GeneratedRecords(string topic, int seed)
{
    public const int Waves = 5;

    private DateTimeOffset produced;

    public string Topic => topic;

    public abstract TableMode Mode { get; }

    /// <summary>Gets the number of partitions that the records so far need.</summary>
    public int Partitions { get; private set; } = 1 + (seed / 2 % 3);

    /// <summary>Gets the number of records so far.</summary>
    public int Count { get; private set; }

    /// <summary>Gets the values that must be in the table of errors.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Gets whether the topic gets more partitions, which moves its keys.</summary>
    protected bool Grows { get; } = seed % 5 is 1 or 2 or 4;

    protected Random Random { get; } = new(seed);

    /// <summary>Gets the JSON that each row must have, by <see cref="KeyOf"/>.</summary>
    protected abstract IReadOnlyDictionary<string, string> Rows { get; }

    /// <summary>Returns seeds from <c>MOLDAU_FIRST_SEED</c> on: a number of them, or as many as take <c>MOLDAU_MINUTES</c>.</summary>
    public static IEnumerable<int> Seeds(int count)
    {
        int first = int.Parse(Environment.GetEnvironmentVariable("MOLDAU_FIRST_SEED") ?? "0", CultureInfo.InvariantCulture);
        if (!double.TryParse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES"), CultureInfo.InvariantCulture, out double minutes))
            return Enumerable.Range(first, count);
        var watch = System.Diagnostics.Stopwatch.StartNew();
        return Enumerable.Range(first, int.MaxValue - first).TakeWhile(seed => seed == first || watch.Elapsed.TotalMinutes < minutes);
    }

    /// <param name="register">Returns the id of an Avro schema.</param>
    public async Task<List<ProducerRecord>> NextWaveAsync(DateTimeOffset now, Func<string, Task<int>> register)
    {
        List<ProducerRecord> records = [];
        for (int left = Random.Next(1, 40); left > 0; left--)
        {
            Partitions += Grows && Random.Next(40) == 0 ? 1 : 0;
            await AddAsync(records, register);
        }
        produced = now > produced ? now : produced;
        Count += records.Count;
        return records.ConvertAll(record => record with { Timestamp = produced = produced.AddMilliseconds(1) });
    }

    /// <param name="schema">The schema of the table, as its metadata has it.</param>
    public void AssertRows(IEnumerable<JsonObject> rows, JsonNode schema, bool emptiesNulls = false)
    {
        (string Key, JsonObject Row)[] read = [.. rows.Select(row => (KeyOf(row), row))];
        Assert.Equal(Rows.Keys.Order(), read.Select(static each => each.Key).Order());
        foreach ((string key, JsonObject row) in read)
        {
            if (new OneRule(row, emptiesNulls).FindDifference(JsonElement.Parse(Rows[key]), schema) is { } difference)
                Assert.Fail($"{topic}, seed {seed}, key {key}: {difference}\nwritten: {Rows[key]}\nread: {row.ToJsonString()}");
        }
    }

    public void AssertErrors(IEnumerable<JsonObject> rows) =>
        Assert.Equal(
            Errors.Order(),
            rows.Select(static row => Encoding.UTF8.GetString(Convert.FromHexString((string)row["value"]!))).Order()
        );

    protected abstract Task AddAsync(List<ProducerRecord> records, Func<string, Task<int>> register);

    protected abstract string KeyOf(JsonObject row);

    protected T Pick<T>(params T[] choices) => choices[Random.Next(choices.Length)];
}
