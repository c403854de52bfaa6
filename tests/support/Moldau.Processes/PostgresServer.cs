using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>Represents a PostgreSQL server on a free loopback port. It ends with this object, as does its temporary folder.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("moldau-postgres-").FullName;
    private readonly int _port = FreePorts.NextRange(1);
    private readonly string _programs;
    private bool _isRunning;

    private PostgresServer(string programs) => _programs = programs;

    /// <summary>Gets the port on 127.0.0.1.</summary>
    public int Port => _port;

    private string Data => Path.Combine(_folder, "data");

    private string Copy => Path.Combine(_folder, "copy");

    /// <summary>Creates and starts a server. Skips the test if PostgreSQL is not installed.</summary>
    /// <param name="settings">Lines of <c>postgresql.conf</c>.</param>
    public static Task<PostgresServer> StartedAsync(params string[] settings) => StartedAsync(ForeignProgramFinder.Postgres, settings);

    /// <summary>Creates and starts a server of a certain version. Skips the test if that is not installed.</summary>
    public static async Task<PostgresServer> StartedAsync(ForeignProgram postgres, params string[] settings)
    {
        string program = postgres.Path ?? throw PeerLocator.Skip(postgres.Absence);
        var server = new PostgresServer(Path.GetDirectoryName(program)!);
        await server.OwnFolderAsync();
        await server.RunAsync("initdb", "--username=postgres", "--auth=trust", "--encoding=UTF8", "--no-locale", "--no-sync");
        await File.AppendAllLinesAsync(
            Path.Combine(server.Data, "postgresql.conf"),
            ["listen_addresses = '127.0.0.1'", $"port = {server._port}", "unix_socket_directories = ''", .. settings]
        );
        await server.StartAsync();
        return server;
    }

    /// <summary>Creates and starts a standby of this server, with a physical slot and what PostgreSQL needs to copy logical ones.</summary>
    public async Task<PostgresServer> StartStandbyAsync()
    {
        var standby = new PostgresServer(_programs);
        await standby.OwnFolderAsync();
        string primary = $"--dbname=host=127.0.0.1 port={_port} user=postgres dbname=postgres";
        await standby.RunAsync(
            "pg_basebackup",
            primary,
            "--write-recovery-conf",
            "--create-slot",
            "--slot=standby",
            "--checkpoint=fast",
            "--no-sync"
        );
        await File.AppendAllLinesAsync(
            Path.Combine(standby.Data, "postgresql.conf"),
            [$"port = {standby._port}", "hot_standby_feedback = on"]
        );
        await standby.StartAsync();
        return standby;
    }

    /// <summary>Makes a standby the primary.</summary>
    public Task PromoteAsync() => RunAsync("pg_ctl", "promote", "--wait");

    /// <summary>Returns Npgsql's connection string for a database.</summary>
    public string ConnectionTo(string database) =>
        $"Host=127.0.0.1;Port={_port};Username=postgres;Database={database};SSL Mode=Disable;GSS Encryption Mode=Disable";

    /// <summary>Starts the server again, and waits until it accepts connections.</summary>
    public async Task StartAsync()
    {
        _isRunning = true;
        AppDomain.CurrentDomain.ProcessExit += EndWithOwner;
        await RunAsync("pg_ctl", "start", "--wait", "--log", Path.Combine(_folder, "log"));
    }

    /// <summary>Ends the server as a crash does: the next start recovers from the write-ahead log.</summary>
    public async Task CrashAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= EndWithOwner;
        _isRunning = false;
        await RunAsync("pg_ctl", "stop", "--wait", "--mode=immediate");
    }

    /// <summary>Shuts the server down in the usual way, which waits for its replication clients.</summary>
    public async Task StopAsync()
    {
        await RunAsync("pg_ctl", "stop", "--wait", "--mode=fast");
        AppDomain.CurrentDomain.ProcessExit -= EndWithOwner;
        _isRunning = false;
    }

    /// <summary>Restarts the server as a standby and promotes it, which begins a new timeline.</summary>
    public async Task BeginTimelineAsync()
    {
        await StopAsync();
        await File.WriteAllTextAsync(Path.Combine(Data, "standby.signal"), "");
        await StartAsync();
        await PromoteAsync();
    }

    /// <summary>Restarts the server, and keeps a copy of its files for <see cref="RestoreFilesAsync"/>.</summary>
    public async Task CopyFilesAsync()
    {
        await StopAsync();
        (await ChildProcess.RunAsync("cp", ["-Rp", Data, Copy])).Succeeded();
        await StartAsync();
    }

    /// <summary>Restarts the server with the copy of its files, as after the restore of a volume.</summary>
    public async Task RestoreFilesAsync()
    {
        await StopAsync();
        Directory.Delete(Data, recursive: true);
        Directory.Move(Copy, Data);
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_isRunning)
            await CrashAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task OwnFolderAsync()
    {
        if (!OperatingSystem.IsWindows() && Environment.IsPrivilegedProcess)
            (await ChildProcess.RunAsync("chown", ["nobody", _folder])).Succeeded();
    }

    private void EndWithOwner(object? sender, EventArgs arguments) => CrashAsync().GetAwaiter().GetResult();

    private async Task RunAsync(string program, params string[] arguments)
    {
        ProcessStartInfo start = ChildProcess.Describe(Path.Combine(_programs, program), [.. arguments, "--pgdata", Data]);
        start.WorkingDirectory = _folder;
        // PostgreSQL refuses to run as root.
        if (Environment.IsPrivilegedProcess)
            start.UserName = "nobody";
        (await ChildProcess.RunAsync(start)).Succeeded();
    }
}
