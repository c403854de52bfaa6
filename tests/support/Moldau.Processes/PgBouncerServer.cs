using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>Runs PgBouncer on a free loopback port, in transaction mode, with one session of the server for each database.</summary>
public sealed class PgBouncerServer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("moldau-pgbouncer-").FullName;
    private readonly LogTail _log = new();
    private Process? _process;

    private PgBouncerServer() { }

    public int Port { get; } = FreePorts.NextRange(1);

    /// <summary>Starts the pooler. Skips the test if it is not installed.</summary>
    /// <exception cref="ProgramFailedException">It has ended.</exception>
    public static async Task<PgBouncerServer> StartedAsync(PostgresServer postgres)
    {
        string program = ForeignProgramFinder.PgBouncer.Path ?? throw PeerLocator.Skip(ForeignProgramFinder.PgBouncer.Absence);
        PgBouncerServer server = new();
        try
        {
            await server.StartAsync(program, postgres.Port);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        process?.Kill();
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartAsync(string program, int serverPort)
    {
        string settings = Path.Join(_folder, "pgbouncer.ini");
        await File.WriteAllTextAsync(
            settings,
            $"""
            [databases]
            * = host=127.0.0.1 port={serverPort} user=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {Port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            default_pool_size = 1
            """
        );
        // PgBouncer refuses to run as root.
        string[] user = Environment.IsPrivilegedProcess ? ["--user", "nobody"] : [];
        TaskCompletionSource isUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ProcessStartInfo start = ChildProcess.Describe(program, [.. user, settings]);
        start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) =>
        {
            _log.Add(line.Data);
            if (line.Data?.Contains("process up", StringComparison.Ordinal) == true)
                isUp.TrySetResult();
        };
        _process.BeginErrorReadLine();
        if (await Task.WhenAny(isUp.Task, _process.WaitForExitAsync()).WaitAsync(Limits.NodeStart) != isUp.Task)
            throw new ProgramFailedException($"PgBouncer has ended\n{_log.Text}");
    }
}
