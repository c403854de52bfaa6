namespace Moldau.Processes;

/// <summary>Represents a Connect worker, Moldau's or Java's, that runs as a process beside a cluster of one broker.</summary>
public sealed class ConnectProcess : IAsyncDisposable
{
    private const string JavaLauncher = "connect/java-worker.sh";

    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(5),
        PollPause = TimeSpan.FromMilliseconds(200);

    private readonly NodeProcess _process;

    private ConnectProcess(NodeProgram program, string bootstrap, int port)
    {
        Folder = Directory.CreateTempSubdirectory("moldau-connect-").FullName;
        _process = new NodeProcess(program, new NodeSetup(Folder, port));
        string[] lines =
        [
            $"bootstrap.servers={bootstrap}",
            "group.id=connect",
            $"listeners={Url}",
            $"moldau.allowed.paths={Folder.Replace('\\', '/')}",
            "plugin.discovery=service_load",
            "offset.storage.partitions=1",
            "status.storage.partitions=1",
            .. from part in (string[])["key", "value"] select $"{part}.converter=org.apache.kafka.connect.storage.StringConverter",
            .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.topic=connect-{kind}",
            .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.replication.factor=1",
        ];
        File.WriteAllLines(_process.Setup.PropertiesFile, lines);
    }

    /// <summary>Gets the address of the REST API.</summary>
    public string Url => $"http://{_process.Setup.Bootstrap}";

    /// <summary>Gets a temporary folder in which connectors may write.</summary>
    public string Folder { get; }

    /// <summary>Returns the worker of a <c>moldau</c> executable.</summary>
    public static NodeProgram Of(string executable) =>
        new CommandProgram("moldau connect", setup => ChildProcess.Describe(executable, ["connect", setup.PropertiesFile]));

    /// <summary>Returns Java's worker. Skips the test if it is missing.</summary>
    public static NodeProgram RequireJava()
    {
        string launcher = PeerLocator.InShared(JavaLauncher) ?? throw PeerLocator.Skip(PeerLocator.AbsenceOf(JavaLauncher));
        return new CommandProgram("Java's Connect worker", setup => ChildProcess.Describe(launcher, [setup.PropertiesFile]));
    }

    /// <summary>Starts a worker on a port of the loopback address, and waits until it lists its connectors.</summary>
    /// <exception cref="ProgramFailedException">It has exited, or does not answer in time.</exception>
    public static async Task<ConnectProcess> StartAsync(NodeProgram program, string bootstrap, int port, CancellationToken token)
    {
        var worker = new ConnectProcess(program, bootstrap, port);
        try
        {
            worker._process.Start();
            await worker.UntilServingAsync(token);
            return worker;
        }
        catch
        {
            await worker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the worker gracefully, so that it and its sinks leave their groups.</summary>
    public async Task StopAsync()
    {
        if (_process.IsRunning)
            await _process.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task UntilServingAsync(CancellationToken token)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        while (!await IsServingAsync(http, token))
        {
            if (!_process.IsRunning || _process.SinceStart > LongestStart)
                throw new ProgramFailedException($"{_process.Program.Name} does not serve {Url}:\n{_process.Log}");
            await Task.Delay(PollPause, token);
        }
    }

    private async Task<bool> IsServingAsync(HttpClient http, CancellationToken token)
    {
        try
        {
            using HttpResponseMessage answer = await http.GetAsync($"{Url}/connectors", token);
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
