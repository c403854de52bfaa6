using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests;

/// <summary>Compares the catalog with the files of a real node, whose host writes some that a simulated one lacks.</summary>
[Trait("category", "full")]
public sealed class OwnFileTests
{
    [Fact]
    public async Task A_node_with_a_backup_writes_only_what_the_catalog_names()
    {
        await using var node = new TemporaryNode();
        string store = Directory.CreateDirectory(node.PathOf("store")).FullName;
        await node.LaunchAsync(
            new Dictionary<string, string>
            {
                ["moldau.store"] = store,
                ["moldau.backup.enable"] = "true",
                ["moldau.backup.secret"] = new('s', 32),
                ["moldau.backup.age.ms"] = "3000",
            }
        );
        string data = node.Node.Setup.DataFolder;
        string[] awaited = [OwnFiles.Address, OwnFiles.BackupHistory, OwnFiles.StoreOwned];
        await Visit.UntilAsync(() => Task.FromResult(awaited.All(name => File.Exists(Path.Join(data, name)))));
        Assert.Equal(0, await node.Node.StopAsync());

        Assert.Empty(DocumentedNames.UnknownFiles(Directory.GetFiles(data, "*", SearchOption.AllDirectories)));
        string[] keys =
        [
            .. Directory
                .GetFiles(store, "*", SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(store, file).Replace('\\', '/')),
        ];
        Assert.Contains(OwnObjects.Owner, keys);
        Assert.Empty(DocumentedNames.UnknownObjects(keys));
    }
}
