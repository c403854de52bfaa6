using Azure.Storage;
using Azure.Storage.Blobs;
using Moldau.Processes;

namespace Moldau.ObjectStores.Tests;

/// <summary>Runs a server for the tests of a class, if it is installed.</summary>
public abstract class ServerFixture(StoreServerKind kind) : IAsyncLifetime
{
    private StoreServer? server;

    /// <summary>Gets the server, or skips the test.</summary>
    public StoreServer Server
    {
        get
        {
            Assert.SkipWhen(server is null, StoreServer.Absence(kind) ?? "");
            return server;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (StoreServer.Absence(kind) is not null)
            return;
        server = await StoreServer.StartAsync(kind, Token);
        if (kind != StoreServerKind.Azurite)
            return;
        var key = new StorageSharedKeyCredential("devstoreaccount1", StoreServer.AzuriteKey);
        await new BlobContainerClient(new Uri($"{server.Endpoint}/moldau"), key).CreateAsync(cancellationToken: Token);
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return server?.DisposeAsync() ?? default;
    }
}

public sealed class MinioFixture() : ServerFixture(StoreServerKind.Minio);

public sealed class SeaweedFixture() : ServerFixture(StoreServerKind.Seaweed);

public sealed class AzuriteFixture() : ServerFixture(StoreServerKind.Azurite);

public sealed class HdfsFixture() : ServerFixture(StoreServerKind.Hdfs);

/// <summary>Adds to the contract what holds for stores in a server.</summary>
public abstract class ServerContract(ServerFixture fixture) : StoreContract
{
    protected StoreServer Server => fixture.Server;

    protected override int ManyObjects => 1010;

    /// <summary>Gets keys with which the server refuses to write.</summary>
    protected virtual Dictionary<string, string> WrongKeys =>
        Pairs($"storage.aws.access.key.id={StoreServer.AccessKey}", "storage.aws.secret.access.key=c2VjcmV0LXRoYXQtaXMtd3Jvbmc=");

    [Fact]
    public async Task A_wrong_place_is_named()
    {
        using IObjectStore store = OpenUrl(Server.UrlOf(place: "mistyped"), Server.Keys);
        Assert.Contains(
            "mistyped",
            await FailsAsync(ObjectStoreFailure.NoSuchStore, () => StoreCheck.ProbeAsync(store, Token)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Wrong_credentials_are_denied_and_not_quoted()
    {
        using IObjectStore store = OpenUrl(Server.UrlOf(), WrongKeys);
        string message = await FailsAsync(ObjectStoreFailure.Denied, () => store.PutAsync("a", Bytes(1), Token));
        Assert.DoesNotContain("c2VjcmV0", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_closed_port_is_unavailable()
    {
        string url = Server.UrlOf().Replace($":{new Uri(Server.Endpoint).Port}", $":{FreePorts.NextRange(1)}", StringComparison.Ordinal);
        using IObjectStore store = OpenUrl(url, Server.Keys);
        Assert.Contains(
            "127.0.0.1",
            await FailsAsync(ObjectStoreFailure.Unavailable, () => store.GetAsync("a", 1, Token)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_program_finds_that_everything_works_with_credentials_from_variables()
    {
        Finished run = await ProgramTests.RunAsync("store", "check", Server.UrlOf());
        Assert.Equal(9, run.Succeeded().Lines.Count(static line => line.Contains("\tyes\t", StringComparison.Ordinal)));
    }

    protected override IObjectStore Open() => OpenUrl(Server.UrlOf(), new(Server.Keys) { ["key.prefix"] = $"{Guid.NewGuid():N}/x-" });
}

[Trait("category", "full")]
public sealed class MinioStoreTests(MinioFixture fixture) : ServerContract(fixture), IClassFixture<MinioFixture>
{
    [Fact]
    public async Task A_node_with_a_wrong_bucket_does_not_start()
    {
        using var folder = new Scratch();
        Finished run = await ProgramTests.RunAsync(
            "start",
            "--data",
            folder.Root,
            "--listen",
            "127.0.0.1:0",
            "--store",
            Server.UrlOf(place: "mistyped")
        );
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("Correct the bucket mistyped", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Credentials_are_read_from_a_file_once_it_exists()
    {
        using var folder = new Scratch();
        using IObjectStore store = OpenUrl(Server.UrlOf("file"), Pairs($"storage.aws.credentials.file={folder.PathOf("keys")}"));
        await FailsAsync(ObjectStoreFailure.Denied, () => StoreCheck.ProbeAsync(store, Token));
        File.WriteAllLines(folder.PathOf("keys"), Server.Keys.Select(static pair => $"rsm.config.{pair.Key} = {pair.Value}"));
        await StoreCheck.ProbeAsync(store, Token);
    }

    [Fact]
    public async Task Every_step_works_with_checksums()
    {
        using IObjectStore store = OpenUrl(
            Server.UrlOf("checksums"),
            new(Server.Keys) { ["storage.aws.checksum.check.enabled"] = "true", ["storage.aws.certificate.check.enabled"] = "false" }
        );
        Assert.All(await StoreCheck.RunAsync(store, RealScheduler, Token).ToListAsync(Token), static step => Assert.Null(step.Failure));
    }
}

[Trait("category", "long")]
public sealed class SeaweedStoreTests(SeaweedFixture fixture) : ServerContract(fixture), IClassFixture<SeaweedFixture>
{
    protected override bool ServesFolders => true;
}

[Trait("category", "long")]
public sealed class AzuriteStoreTests(AzuriteFixture fixture) : ServerContract(fixture), IClassFixture<AzuriteFixture>
{
    protected override bool AbortsUploads => false;

    protected override Dictionary<string, string> WrongKeys => Pairs("storage.azure.account.key=c2VjcmV0LXRoYXQtaXMtd3Jvbmc=");

    [Fact]
    public async Task A_connection_string_and_a_shared_access_signature_log_in()
    {
        var key = new StorageSharedKeyCredential("devstoreaccount1", StoreServer.AzuriteKey);
        Uri signed = new BlobContainerClient(new Uri($"{Server.Endpoint}/moldau"), key).GenerateSasUri(
            global::Azure.Storage.Sas.BlobContainerSasPermissions.All,
            DateTimeOffset.UtcNow.AddHours(1)
        );
        using IObjectStore bySignature = OpenUrl(Server.UrlOf("logins"), Pairs($"storage.azure.sas.token={signed.Query}"));
        using IObjectStore byString = OpenUrl(
            "azure://moldau/logins",
            Pairs(
                $"storage.azure.connection.string=AccountName=devstoreaccount1;AccountKey={StoreServer.AzuriteKey};BlobEndpoint={Server.Endpoint}"
            )
        );
        await bySignature.PutAsync("a", Bytes(3), Token);
        Assert.Equal(Bytes(3), await byString.GetAsync("a", 3, Token));
    }
}

[Trait("category", "long")]
public sealed class HdfsStoreTests(HdfsFixture fixture) : ServerContract(fixture), IClassFixture<HdfsFixture>
{
    protected override Dictionary<string, string> WrongKeys => Pairs("storage.hdfs.user=stranger");

    [Fact]
    public async Task The_next_NameNode_is_asked_when_one_is_down_or_standing_by()
    {
        await using var standby = new FakeService(
            FakeService.Answer(
                "403 Forbidden",
                """{"RemoteException":{"exception":"StandbyException","message":"standby"}}""",
                "application/json"
            )
        );
        string url = $"hdfs://cluster/tmp?endpoint=http://127.0.0.1:{FreePorts.NextRange(1)},{standby.Endpoint},{Server.Endpoint}";
        using IObjectStore store = OpenUrl(url, []);
        await store.PutAsync("failover", Bytes(3), Token);
        Assert.Equal(Bytes(3), await store.GetAsync("failover", 3, Token));
        Assert.Single(standby.Requests);
    }
}
