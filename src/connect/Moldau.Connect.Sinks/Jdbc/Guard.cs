using System.Security.Cryptography;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Aborts a transaction unless a condition holds. Plain SQL cannot raise an error, so the guard casts a text to a number.</summary>
/// <param name="problem">What is wrong if the condition does not hold, without quotes.</param>
internal sealed class Guard(string problem)
{
    // The random part keeps the value of a record, which an error may quote, from passing for a guard.
    private readonly string marker = $"moldau {RandomNumberGenerator.GetHexString(8, lowercase: true)}: {problem}";

    public static Guard Offsets { get; } = new("another task has moved the offsets");

    public static Guard Columns { get; } = new("the columns have changed");

    public static Guard Rows { get; } = new("a row to update is missing");

    /// <summary>Returns the query, to which a FROM clause may be appended.</summary>
    public string Query(string condition) => $"SELECT (CASE WHEN {condition} THEN '0' ELSE '{marker}' END)::int";

    public bool HasCaused(PostgresException failure) => failure.MessageText.Contains(marker, StringComparison.Ordinal);
}
