using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>Runs one node of OpenSearch on loopback, with its files in a temporary folder.</summary>
public sealed class OpenSearchServer : IAsyncDisposable
{
    // OpenSearch refuses to run as root.
    private const string User = "nobody";

    private static readonly string Environment = System.Environment.GetEnvironmentVariable("OPENSEARCH_ENV")
        ?? Path.Join(RepositoryFolder.Root, "artifacts", "opensearch");
    private static readonly string Home = Path.Join(Environment, "libexec", "opensearch");

    private readonly string _folder = Directory.CreateTempSubdirectory("moldau-opensearch-").FullName;
    private readonly int _port = FreePorts.NextPair();
    private Process? _process;

    private OpenSearchServer() { }

    /// <summary>Gets the line with which to skip a test if OpenSearch is missing; null if it is here.</summary>
    public static string? Absence => Directory.Exists(Home) ? null : "OpenSearch is not installed: tests/support/install-tools.sh --long";

    /// <summary>Gets the program <c>java</c> that comes with OpenSearch, of a JDK 21 or later.</summary>
    public static string Java => Path.Join(Environment, "bin", "java");

    public string Url => $"http://127.0.0.1:{_port}";

    /// <exception cref="ProgramFailedException">It has ended, or does not serve in time.</exception>
    public static async Task<OpenSearchServer> StartedAsync()
    {
        OpenSearchServer server = new();
        try
        {
            await server.CreateHomeAsync();
            await server.StartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the node again, and waits until it serves.</summary>
    public async Task StartAsync()
    {
        string log = Path.Join(_folder, "output");
        string[] arguments =
        [
            "-Xmx384m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            $"-javaagent:{Home}/agent/opensearch-agent.jar",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            $"-Djava.io.tmpdir={_folder}",
            $"-Dopensearch.path.home={_folder}",
            $"-Dopensearch.path.conf={_folder}/config",
            "-Dopensearch.distribution.type=tar",
            "-Dopensearch.bundled_jdk=false",
            "-Dlog4j2.disable.jmx=true",
            "-cp",
            $"{Home}/lib/*",
            "org.opensearch.bootstrap.OpenSearch",
            $"-Epath.data={_folder}/data",
            $"-Epath.logs={_folder}/logs",
            "-Enetwork.host=127.0.0.1",
            $"-Ehttp.port={_port}",
            $"-Etransport.port={_port + 1}",
            "-Ediscovery.type=single-node",
            "-Ecluster.routing.allocation.disk.threshold_enabled=false",
        ];
        ProcessStartInfo start = new("sh", ["-c", "exec \"$@\" >\"$0\" 2>&1", log, Java, .. arguments]) { WorkingDirectory = _folder };
        if (System.Environment.IsPrivilegedProcess)
            start.UserName = User;
        _process = Process.Start(start)!;
        using HttpClient http = new();
        for (long began = Stopwatch.GetTimestamp(); !await ServesAsync(http); await Task.Delay(500))
        {
            if (_process.HasExited || Stopwatch.GetElapsedTime(began) > TimeSpan.FromMinutes(10))
                throw new ProgramFailedException($"OpenSearch does not serve: {await File.ReadAllTextAsync(log)}");
        }
    }

    /// <summary>Ends the node with kill -9.</summary>
    public async Task CrashAsync()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        process?.Kill(entireProcessTree: true);
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await CrashAsync();
        Directory.Delete(_folder, recursive: true);
    }

    // It writes into its configuration and its folder of plug-ins.
    private async Task CreateHomeAsync()
    {
        (await ChildProcess.RunAsync("cp", ["-R", Path.Join(Home, "config"), _folder])).Succeeded();
        Directory.CreateDirectory(Path.Join(_folder, "plugins"));
        Directory.CreateDirectory(Path.Join(_folder, "modules"));
        // The processors of ingest pipelines need the script language.
        foreach (string module in (string[])["transport-netty4", "ingest-common", "lang-painless"])
            (await ChildProcess.RunAsync("cp", ["-R", Path.Join(Home, "modules", module), Path.Join(_folder, "modules")])).Succeeded();
        Directory.CreateSymbolicLink(Path.Join(_folder, "lib"), Path.Join(Home, "lib"));
        if (System.Environment.IsPrivilegedProcess)
            (await ChildProcess.RunAsync("chown", ["-R", User, _folder])).Succeeded();
    }

    private async Task<bool> ServesAsync(HttpClient http)
    {
        try
        {
            using HttpResponseMessage health = await http.GetAsync($"{Url}/_cluster/health?wait_for_status=yellow");
            return health.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
