using System.Diagnostics;
using System.Text.Json;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Cli.Fixtures.Tiering;
using Moldau.Processes;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Tiering;

/// <summary>Runs the program with the commands of docs/deploy/tiered-storage.md.</summary>
[Trait("category", "full")]
public sealed class TieredProgramTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-tier-").FullName;
    private readonly int port = FreePorts.NextPair();

    [Fact]
    public Task Records_in_a_folder_are_read_from_offset_0_after_a_kill() => ReadAfterKillAsync(Path.Combine(folder, "store"));

    [Fact]
    public async Task Records_in_MinIO_are_read_from_offset_0_after_a_kill()
    {
        Assert.SkipWhen(
            StoreServer.Absence(StoreServerKind.Minio) is not null,
            $"not on this machine: {StoreServer.Absence(StoreServerKind.Minio)}"
        );
        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, Cancellation);
        await ReadAfterKillAsync(minio.UrlOf("prod"));
    }

    [Fact]
    public async Task A_store_with_an_encrypted_segment_is_refused_although_no_key_says_so()
    {
        string store = Path.Combine(folder, "store"),
            partition = Directory.CreateDirectory(Path.Combine(store, "gone-raCTy0QoROWCABicLFBTKg", "0")).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(partition, "00000000000000000000-_AL7FB97RUGj59_9i3jBvg.rsm-manifest"),
            """{"version":"1","encryption":{"dataKey":"k1:AA==","aad":"AA=="}}""",
            Cancellation
        );
        await using NodeProcess node = NodeWith(store);
        node.Start();
        Assert.Equal(3, await node.EndedAsync(Cancellation));
        Assert.Contains("has encrypted segments", node.Log, StringComparison.Ordinal);
        Assert.Single(Directory.GetFiles(store, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_node_takes_an_empty_mount_point_for_its_store_only_after_the_advised_deletion()
    {
        string store = Path.Combine(folder, "store");
        await using NodeProcess node = NodeWith(store);
        node.Start();
        await node.ServingAsync(Cancellation);
        await UntilAsync(() => Task.FromResult(node.Log.Contains("Moldau is ready", StringComparison.Ordinal)));
        await RunAsync("produce lines", "before\n");
        await node.StopAsync();
        Directory.Delete(Path.Combine(store, "moldau"), recursive: true);

        node.Start();
        Assert.Equal(3, await node.EndedAsync(Cancellation));
        Assert.Contains("Mount its volume", node.Log, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(store));

        string claim = Path.Combine(node.Setup.DataFolder, ".moldau_store");
        Assert.Contains($"delete {claim}", node.Log, StringComparison.Ordinal);
        File.Delete(claim);
        node.Start();
        await node.ServingAsync(Cancellation);
        await RunAsync("produce lines", "after\n");
        Assert.Equal(["before", "after"], (await RunAsync("consume lines --from beginning --exit-at-end")).Lines);
        await UntilAsync(() => Task.FromResult(File.Exists(Path.Combine(store, "moldau", "owner"))));
    }

    [Theory]
    [InlineData("--from beginning --exit-at-end", "events-0 (the object store does not answer)")]
    [InlineData("--last 3 --exit-at-end", "events-0 (the object store does not answer)")]
    [InlineData("--to -2h", "events-0 (")]
    public async Task A_read_with_an_end_fails_when_the_store_does_not_answer(string options, string message)
    {
        await using Ward ward = await TieredWard.StartAsync();
        await TieredWard.OffloadAsync(ward, 3);
        ward.Store.IsDown = true;
        string[] arguments = ["consume", "events", .. options.Split(' '), "--timeout", "2", "-b", ward.Bootstrap];
        // On a busy machine the short timeout may end an earlier step.
        await UntilAsync(async () =>
            await ChildProcess.RunAsync(MoldauCli.Executable, arguments, token: Cancellation) is { ExitCode: 1 } run
            && run.Errors.Contains($"not read: {message}", StringComparison.Ordinal)
        );
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private NodeProcess NodeWith(string store) =>
        new(
            new WithStore(store),
            new NodeSetup(folder, port)
            {
                Settings = TieredWard
                    .Hurried.Select(static each => each.Split('='))
                    .ToDictionary(static each => each[0], static each => each[1]),
            }
        );

    private async Task ReadAfterKillAsync(string store)
    {
        string[] lines = [.. Enumerable.Range(0, 3000).Select(static number => $"{number}".PadRight(1000, '.'))];
        await using NodeProcess node = NodeWith(store);
        node.Start();
        await node.ServingAsync(Cancellation);
        await RunAsync("topic create events -c remote.storage.enable=true -c local.retention.bytes=1 -c segment.bytes=1048576");
        await RunAsync("produce events", string.Join('\n', lines));
        JsonElement tier = default;
        await UntilAsync(async () =>
        {
            tier = JsonElement
                .Parse((await RunAsync("topic describe events --json")).Output)[0]
                .GetProperty("tier")
                .GetProperty("partitions")[0];
            return tier.GetProperty("firstLocalOffset") is { ValueKind: JsonValueKind.Number } first && first.GetInt64() > 1500;
        });
        Assert.Equal(0, tier.GetProperty("firstRemoteOffset").GetInt64());
        Assert.InRange(tier.GetProperty("bytesRemote").GetInt64(), 1_500_000, 3_100_000);

        await node.KillAsync();
        node.Start();
        await node.ServingAsync(Cancellation);
        Assert.Equal(lines, (await RunAsync("consume events --from beginning --max 3000")).Lines);
    }

    private async Task<Finished> RunAsync(string command, string? input = null) =>
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                [.. command.Split(' '), "-b", $"127.0.0.1:{port}"],
                input,
                token: Cancellation
            )
        ).Succeeded();

    private sealed class WithStore(string store) : NodeProgram
    {
        private readonly MoldauProgram program = new(MoldauCli.Executable);

        public override string Name => program.Name;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => program.PrepareAsync(setup, token);

        public override ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(program.Executable, [.. program.Start(setup).ArgumentList, "--store", store], StoreServer.Variables);
    }
}
