using System.Diagnostics;
using System.Globalization;

namespace Moldau.Processes;

/// <summary>Specifies a server for objects.</summary>
public enum StoreServerKind
{
    /// <summary>MinIO: S3, with the bucket <c>moldau</c>. The only one that needs no script of the shared folder.</summary>
    Minio,

    /// <summary>SeaweedFS: S3, with the bucket <c>moldau</c>.</summary>
    Seaweed,

    /// <summary>Azurite: Azure Blob Storage, without a container.</summary>
    Azurite,

    /// <summary>A NameNode and a DataNode, with the folder <c>/tmp</c>.</summary>
    Hdfs,
}

/// <summary>Runs a server for objects on loopback, with its data in a temporary folder.</summary>
public sealed class StoreServer : IAsyncDisposable
{
    public const string AccessKey = "moldau",
        SecretKey = "moldau-secret";

    /// <summary>The key that Microsoft publishes for its emulators.</summary>
    public const string AzuriteKey = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

    /// <summary>The name of MinIO's key for server-side encryption.</summary>
    public const string KmsKey = "moldau-key";

    private const int Ports = 9;
    private const string ScriptPath = "peers/stores/bin/store";

    private readonly StoreServerKind _kind;
    private readonly string _folder = Directory.CreateTempSubdirectory("moldau-store-").FullName;
    private readonly LogTail _log = new();
    private (string AccessKey, string SecretKey, string[] Buckets) _account = (AccessKey, SecretKey, ["moldau"]);
    private TaskCompletionSource _saidReady = new();
    private Process? _process;

    private StoreServer(StoreServerKind kind) => (_kind, Port) = (kind, FreePorts.NextRange(kind == StoreServerKind.Minio ? 1 : Ports));

    public int Port { get; }

    /// <summary>Gets the address for HTTP.</summary>
    public string Endpoint =>
        _kind switch
        {
            StoreServerKind.Azurite => $"http://127.0.0.1:{Port}/devstoreaccount1",
            StoreServerKind.Hdfs => $"http://127.0.0.1:{Port + 1}",
            _ => $"http://127.0.0.1:{Port}",
        };

    /// <summary>Gets the variables with which a program logs in, and asks no cloud for credentials.</summary>
    public static IReadOnlyDictionary<string, string> Variables { get; } =
        new Dictionary<string, string>
        {
            ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["AWS_ACCESS_KEY_ID"] = AccessKey,
            ["AWS_SECRET_ACCESS_KEY"] = SecretKey,
            ["AZURE_STORAGE_KEY"] = AzuriteKey,
        };

    /// <summary>Gets the credentials of the server as keys of a store, without <c>rsm.config.</c>.</summary>
    public Dictionary<string, string> Keys =>
        _kind switch
        {
            StoreServerKind.Azurite => new() { ["storage.azure.account.key"] = AzuriteKey },
            StoreServerKind.Hdfs => [],
            _ => new() { ["storage.aws.access.key.id"] = _account.AccessKey, ["storage.aws.secret.access.key"] = _account.SecretKey },
        };

    private static string? Script => PeerLocator.InShared(ScriptPath);

    /// <summary>Returns the line with which to skip a test if a server is missing; null if it is here.</summary>
    public static string? Absence(StoreServerKind kind)
    {
        if (kind == StoreServerKind.Minio)
            return ForeignProgramFinder.Minio.IsHere ? null : ForeignProgramFinder.Minio.Absence;
        string peers = PeerLocator.Programs;
        bool isInstalled = kind switch
        {
            StoreServerKind.Seaweed => File.Exists(Path.Join(peers, "bin", "weed")),
            StoreServerKind.Azurite => File.Exists(Path.Join(peers, "node_modules", ".bin", "azurite-blob")),
            _ => File.Exists(Path.Join(peers, "bin", "pyspark")) && ForeignProgramFinder.Java.IsHere,
        };
        return isInstalled && Script is not null ? null : PeerLocator.AbsenceOf($"{ScriptPath}, and {kind} in PEERS_ENV");
    }

    /// <summary>Starts a server, and waits until it serves.</summary>
    /// <exception cref="ProgramFailedException">It has ended, or does not serve in time.</exception>
    public static Task<StoreServer> StartAsync(StoreServerKind kind, CancellationToken token) => StartedAsync(new(kind), token);

    /// <summary>Starts MinIO with other credentials and buckets.</summary>
    public static Task<StoreServer> StartMinioAsync(string accessKey, string secretKey, params string[] buckets) =>
        StartedAsync(new(StoreServerKind.Minio) { _account = (accessKey, secretKey, buckets) }, CancellationToken.None);

    /// <summary>Starts the server again on its data, and waits until it serves.</summary>
    public Task StartAsync(CancellationToken token)
    {
        _saidReady = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _process = Process.Start(_kind == StoreServerKind.Minio ? DescribeMinio() : DescribeScript())!;
        _process.OutputDataReceived += (_, line) => Hear(line.Data);
        _process.ErrorDataReceived += (_, line) => Hear(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        return ServingAsync(_process, token);
    }

    /// <summary>Ends the server with kill -9.</summary>
    public async Task CrashAsync()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        process?.Kill(entireProcessTree: true);
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    /// <summary>
    /// Returns the URL of a store in this server: in the bucket or container <paramref name="place"/>, or that folder of HDFS.
    /// </summary>
    public string UrlOf(string prefix = "", string? place = null) =>
        _kind switch
        {
            StoreServerKind.Azurite => $"azure://{place ?? "moldau"}/{prefix}?account=devstoreaccount1&endpoint={Endpoint}",
            StoreServerKind.Hdfs => $"webhdfs://127.0.0.1:{Port + 1}/{place ?? "tmp"}/{prefix}",
            _ => $"s3://{place ?? "moldau"}/{prefix}?region=us-east-1&endpoint={Endpoint}",
        };

    public async ValueTask DisposeAsync()
    {
        await CrashAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<StoreServer> StartedAsync(StoreServer server, CancellationToken token)
    {
        try
        {
            await server.StartAsync(token);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private ProcessStartInfo DescribeMinio()
    {
        // A folder in its data is a bucket.
        foreach (string bucket in _account.Buckets)
            Directory.CreateDirectory(Path.Join(_folder, "data", bucket));
        return ChildProcess.Describe(
            ForeignProgramFinder.Minio.Path!,
            ["server", Path.Join(_folder, "data"), "--address", $"127.0.0.1:{Port}", "--certs-dir", Path.Join(_folder, "certs")],
            new Dictionary<string, string>(Variables)
            {
                ["MINIO_UPDATE"] = "off",
                ["MINIO_CALLHOME_ENABLE"] = "off",
                ["MINIO_BROWSER"] = "off",
                ["MINIO_KMS_SECRET_KEY"] = $"{KmsKey}:{Convert.ToBase64String(new byte[32])}",
                ["MINIO_ROOT_USER"] = _account.AccessKey,
                ["MINIO_ROOT_PASSWORD"] = _account.SecretKey,
            }
        );
    }

    private ProcessStartInfo DescribeScript() =>
        ChildProcess.Describe(Script!, [_kind.ToString().ToLowerInvariant(), _folder, Port.ToString(CultureInfo.InvariantCulture)]);

    private void Hear(string? line)
    {
        _log.Add(line);
        // MinIO names its address when it has loaded its buckets and users.
        if (line == "ready" || line?.StartsWith("API: ", StringComparison.Ordinal) == true)
            _saidReady.TrySetResult();
    }

    private async Task ServingAsync(Process process, CancellationToken token)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token);
        // The two JVMs of HDFS need minutes on a busy machine.
        deadline.CancelAfter(Limits.NodeStart * (_kind == StoreServerKind.Hdfs ? 5 : 1));
        await Task.WhenAny(_saidReady.Task, process.WaitForExitAsync(deadline.Token));
        token.ThrowIfCancellationRequested();
        if (_saidReady.Task.IsCompleted)
            return;
        string log = Path.Join(_folder, "log");
        foreach (string line in File.Exists(log) ? File.ReadLines(log) : [])
            _log.Add(line);
        throw new ProgramFailedException($"{_kind} does not serve\n{_log.Text}");
    }
}
