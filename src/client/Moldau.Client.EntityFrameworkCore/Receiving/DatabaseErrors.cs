using System.Data.Common;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>Reads the errors of providers. Those of SQLite and SQL Server implement neither <c>SqlState</c> nor <c>IsTransient</c>.</summary>
internal static class DatabaseErrors
{
    public static DbException? In(Exception? failure) => failure is null ? null : failure as DbException ?? In(failure.InnerException);

    /// <summary>Returns whether a statement, or its wait for a lock, has timed out.</summary>
    public static bool IsTimeout(DbException error) =>
        error.InnerException is TimeoutException || error.SqlState is "57014" || SqlServerNumberOf(error) is -2 || IsLockTimeout(error);

    /// <summary>Returns whether the database names the lock of another transaction as the cause.</summary>
    public static bool IsLockTimeout(DbException error) => error.SqlState is "55P03" || SqlServerNumberOf(error) is 1222;

    /// <summary>Returns whether an error is usually about the database and not about the data, even if other writes succeed.</summary>
    public static bool SuggestsOutage(DbException error) =>
        error.IsTransient
        // Read-only; a missing grant, table or column; out of resources.
        || error.SqlState is "25006" or "42501" or "42P01" or "42703" or ['5', '3', ..]
        // Busy, locked, read-only, I/O error, full.
        || PropertyOf(error, "SqliteErrorCode") is 5 or 6 or 8 or 10 or 13
        // A missing column, table or grant; a full filegroup or log; deadlock; read-only.
        || SqlServerNumberOf(error) is 207 or 208 or 229 or 230 or 1105 or 9002 or 1205 or 3906
        // From this severity on, SQL Server closes the connection.
        || PropertyOf(error, "Class") is byte and >= 20;

    private static object? SqlServerNumberOf(DbException error) =>
        error.GetType().Name == "SqlException" ? PropertyOf(error, "Number") : null;

    // By reflection, so that the package depends on no provider.
    private static object? PropertyOf(DbException error, string name) => error.GetType().GetProperty(name)?.GetValue(error);
}
