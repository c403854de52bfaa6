using System.Text;
using Moldau.Client.Producing;

namespace Moldau.Compat.Tables;

/// <summary>Writes seeded changes of accounts as JSON, and knows the rows that they must give. Not thread-safe.</summary>
internal sealed class Accounts(TableUser user, string mode)
{
    public const string Topic = "accounts";
    private const int Keys = 80;
    private readonly Random _random = new(1);
    private readonly List<(string Key, string Row)> _rows = [];
    private int _written;

    /// <summary>Gets the rows for <see cref="Query"/>, sorted.</summary>
    public IEnumerable<string> Rows => _rows.Select(static each => $"{each.Key} {each.Row}").Order();

    public static string Query(string catalog) => $"SELECT _kafka_key, city, balance FROM {catalog}.{Topic}";

    /// <summary>Writes more changes than there are keys. Unless all records have a row, every fifth deletes an account.</summary>
    public async Task WriteAsync() => await user.ProduceAsync([.. Enumerable.Range(0, 100).Select(_ => Change())]);

    /// <summary>Waits until the table has all changes.</summary>
    public Task CommittedAsync() => user.RowsAsync(Topic, _written);

    private ProducerRecord Change()
    {
        (string key, string city) = ($"account-{_random.Next(Keys)}", $"city-{_random.Next(3)}");
        int balance = ++_written;
        bool isDeleted = mode != "append" && _random.Next(5) == 0;
        _rows.RemoveAll(row => mode != "append" && row.Key == key);
        if (!isDeleted)
            _rows.Add((key, $"{city} {balance}"));
        string account = $$"""{"city":"{{city}}","balance":{{balance}}}""";
        string? value = (mode, isDeleted) switch
        {
            ("debezium", false) => $$"""{"before":null,"after":{{account}},"op":"u"}""",
            // A connector sends such an event, and a tombstone if it is told to.
            ("debezium", true) when balance % 2 == 0 => $$"""{"before":{{account}},"after":null,"op":"d"}""",
            _ => isDeleted ? null : account,
        };
        return new ProducerRecord(Topic, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));
    }
}
