using System.Runtime;
using Npgsql;

namespace OutboxBench;

/// <summary>Counts the work of a trial in this process and in PostgreSQL. Unlike latencies, counts hardly depend on other load.</summary>
internal sealed class WorkProfile(Place place, int statements)
{
    private const string Costliest = """
        SELECT calls, sum(calls) OVER ()::bigint, total_exec_time, max_exec_time, shared_blks_hit + shared_blks_read,
            left(regexp_replace(query, '\s+', ' ', 'g'), 110)
        FROM pg_stat_statements WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
        ORDER BY total_exec_time DESC
        """;

    private readonly TimeSpan cpu = Environment.CpuUsage.TotalTime;
    private readonly long allocated = GC.GetTotalAllocatedBytes();
    private readonly long methods = JitInfo.GetCompiledMethodCount();

    /// <param name="place">The database.</param>
    /// <param name="statements">The number of statements to print. Any needs the extension <c>pg_stat_statements</c>.</param>
    public static async Task<WorkProfile> BeginAsync(Place place, int statements)
    {
        if (statements > 0)
        {
            await using var source = NpgsqlDataSource.Create(place.Database);
            await using NpgsqlCommand reset = source.CreateCommand(
                "CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()"
            );
            await reset.ExecuteNonQueryAsync();
        }

        return new WorkProfile(place, statements);
    }

    public async Task PrintAsync(int orders)
    {
        double cpuMs = (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds;
        Console.WriteLine(
            $"  each order: {cpuMs / orders:0.00} ms of CPU time, {(GC.GetTotalAllocatedBytes() - allocated) / orders >> 10} KiB; {JitInfo.GetCompiledMethodCount() - methods} methods were compiled meanwhile"
        );
        if (statements == 0)
            return;
        await using var source = NpgsqlDataSource.Create(place.Database);
        await using NpgsqlCommand query = source.CreateCommand($"{Costliest} LIMIT {statements}");
        await using NpgsqlDataReader row = await query.ExecuteReaderAsync();
        for (bool isFirst = true; await row.ReadAsync(); isFirst = false)
        {
            if (isFirst)
                Console.WriteLine(
                    $"  {row.GetInt64(1) / (double)orders:0.00} statements for each order\n   calls  total ms  max ms  pages/call"
                );
            Console.WriteLine(
                $"{row.GetInt64(0), 8}{row.GetDouble(2), 10:0}{row.GetDouble(3), 8:0}{row.GetInt64(4) / row.GetInt64(0), 12}  {row.GetString(5)}"
            );
        }
    }
}
