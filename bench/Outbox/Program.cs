using System.Globalization;
using Moldau.Processes;
using OutboxBench;

// bench/README.md describes the parts. Each argument is a part with its size, such as drain=5000000.
string[] parts = args.Length > 0 ? args : ["throughput=10000", "latency=4000", "drain=5000000"];
int statements = Array.Find(parts, IsSetting) is { } setting ? int.Parse(setting.Split('=')[1], CultureInfo.InvariantCulture) : 0;
await using PostgresServer postgres = await PostgresServer.StartedAsync(
    "shared_buffers = 512MB",
    "max_wal_size = 8GB",
    $"shared_preload_libraries = '{(statements > 0 ? "pg_stat_statements" : "")}'",
    // Each of six trials can leave a full pool behind.
    "max_connections = 700"
);
await using var broker = new TemporaryNode();
await broker.LaunchAsync(new Dictionary<string, string>(), NodeProgram.FromEnvironment());
await using var trials = new Trials(postgres, broker.Node.Setup.Bootstrap) { Statements = statements };
foreach (string[] part in parts.Where(static part => !IsSetting(part)).Select(static part => part.Split('=')))
{
    int size = int.Parse(part[1], CultureInfo.InvariantCulture);
    await (
        part[0] switch
        {
            "throughput" => trials.ThroughputAsync(size),
            "moldau-throughput" => trials.MoldauThroughputAsync(size),
            "wolverine-throughput" => trials.WolverineThroughputAsync(size),
            "latency" => trials.LatencyAsync(size),
            "wolverine-latency" => trials.WolverineLatencyAsync(size),
            "drain" => trials.DrainAsync(size),
            _ => throw new ArgumentException(
                $"unknown part '{part[0]}': throughput, moldau-throughput, wolverine-throughput, latency, wolverine-latency or drain"
            ),
        }
    );
}

static bool IsSetting(string part) => part.StartsWith("statements=", StringComparison.Ordinal);
