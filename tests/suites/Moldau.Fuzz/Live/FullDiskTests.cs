using System.Globalization;
using Moldau.Client;

namespace Moldau.Fuzz.Live;

/// <summary>Behaviour of a node whose disk fills up under load.</summary>
[Trait("category", "full")]
public sealed class FullDiskTests
{
    private const int DiskMebibytes = 24,
        MoreMebibytes = 128,
        ValueBytes = 4000;

    /// <summary>Timeout of a record. On a full disk no record is acknowledged.</summary>
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task A_full_disk_takes_records_again_once_there_is_room_and_has_lost_none()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using SmallDisk? disk = await SmallDisk.MountAsync(DiskMebibytes);
        if (disk == null)
            Assert.Skip("needs root to mount a small file system");
        await using LiveNode node = await LiveNode.StartAsync(cancellation, disk!.Path);
        int acknowledged = await FillAsync(node, cancellation);
        Assert.InRange(acknowledged, 1, DiskMebibytes * 1024 * 1024 / ValueBytes);
        Assert.Contains(node.Complaints, line =>
            line.Contains("is full", StringComparison.Ordinal) && line.Contains("enlarge the volume", StringComparison.Ordinal)
        );

        // The node also starts on the full disk, and accepts records again as soon as there is space.
        await node.Process.KillAsync();
        node.Process.Start();
        await disk.GrowAsync(MoreMebibytes);
        await node.Process.ServingAsync(cancellation);
        await using var client = new GoodClient(node.Bootstrap, ValueBytes);
        await client.ProduceAsync(() => false, cancellation);
        List<string> read = await client.ReadAsync(acknowledged + client.Acknowledged, cancellation);
        for (int i = 0; i < acknowledged; i++)
            Assert.Equal(i.ToString(CultureInfo.InvariantCulture), read[i]);
    }

    private static async Task<int> FillAsync(LiveNode node, CancellationToken cancellation)
    {
        await using var client = new GoodClient(node.Bootstrap, ValueBytes);
        await client.CreateTopicsAsync(cancellation);
        await Assert.ThrowsAnyAsync<KafkaException>(() => client.ProduceAsync(() => true, cancellation, DeliveryTimeout));
        return client.Acknowledged;
    }
}
