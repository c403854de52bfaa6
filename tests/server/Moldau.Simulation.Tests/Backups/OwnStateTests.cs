using System.Text;
using Moldau.ObjectStores;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Compares the catalog of files and objects with all that whole nodes write, even for a moment.</summary>
[Trait("category", "full")]
public sealed class OwnStateTests
{
    [Fact]
    public void A_cluster_with_a_tier_a_backup_a_crash_and_a_restore_writes_only_what_the_catalog_names() =>
        BackupTests.Play(
            static async (world, store) =>
            {
                HashSet<string> paths = [],
                    keys = [];
                store.BeforeRequest = request =>
                    Task.FromResult(request.Kind is StoreRequestKind.Put or StoreRequestKind.PutIfAbsent && keys.Add(request.Key));
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                foreach (SimulatedNode node in cluster.Nodes)
                    node.Host.Disk.Faults.Rule = operation =>
                    {
                        if (operation.Kind == DiskOperationKind.Write)
                            paths.Add(operation.Path);
                        return null;
                    };
                await WorkAsync(cluster);
                await cluster.LoseAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                await restored.ProduceAsync("lines", 90, 30);
                await restored.PauseAsync(SavedCluster.Age);

                SimulatedDisk[] disks = [.. cluster.Nodes.Concat(restored.Nodes).Select(static node => node.Host.Disk)];
                paths.UnionWith(disks.SelectMany(static disk => disk.Damage.ListFiles()));
                Assert.Empty(DocumentedNames.UnknownFiles(paths));
                Assert.Empty(DocumentedNames.UnknownObjects(keys.Union(store.Memory.Keys)));
                string checkpoint = Encoding.UTF8.GetString(disks[0].Damage.Read($"{SavedCluster.Data}/replication-offset-checkpoint"));
                Assert.Empty(DocumentedNames.UnknownEntries(checkpoint));
                Assert.Contains(OwnEntries.CheckpointChecksumPrefix, checkpoint, StringComparison.Ordinal);
                Assert.Contains($"{SavedCluster.Data}/{OwnFiles.BackupHistory}", paths);
                Assert.Contains(keys, static key => key.StartsWith(OwnObjects.BackupPoints, StringComparison.Ordinal));
            }
        );

    [Fact]
    public void Other_names_are_found()
    {
        Assert.Equal(["moldau.other"], DocumentedNames.UnknownFiles(["/data/moldau.other", "/data/moldau.scrub.tmp"]));
        Assert.Equal(["moldau/backup/other"], DocumentedNames.UnknownObjects(["moldau/backup/other", "moldau/owner"]));
        Assert.Equal(["moldau#1"], DocumentedNames.UnknownEntries("0\n2\nmoldau#1 0 0\nlines 0 5\n"));
    }

    private static async Task WorkAsync(SavedCluster cluster)
    {
        await cluster.CreateAsync("lines", 1, SavedCluster.Tiered);
        await cluster.CreateAsync("keys", 1, SavedCluster.Compacted);
        await cluster.CreateAsync("gone", 1);
        await cluster.ProduceAsync("lines", 0, 60);
        await cluster.ProduceAsync("keys", 0, 60);
        await cluster.PointAsync();
        await cluster.Client.Admin.Topics.DeleteAsync(["gone"]);
        cluster.Nodes[0].Host.PowerCut();
        await cluster.ProduceAsync("lines", 60, 30);
        await cluster.PauseAsync(10 * SavedCluster.Age);
        await cluster.ReadAsync("lines");
        await cluster.SavedAsync();
    }
}
