using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.ObjectStores;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

public sealed class UpkeepTests
{
    [Fact]
    public Task Files_and_manifests_are_merged_and_expiry_leaves_only_what_is_used() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 9);
            Assert.True(await new FileMerge(lake).RunAsync(default));
            await scene.EditAsync(static (json, _) => json["properties"]!["history.expire.max-snapshot-age-ms"] = "0");
            await SnapshotExpiry.RunAsync(lake, default);
            await scene.AssertNumbersAsync(Enumerable.Range(0, 9));
            Assert.Single(lake.Metadata.Snapshots);
            Assert.Equal((1, 2), (Count(scene, ".parquet"), Count(scene, ".avro")));
            Assert.Equal([9], Checkpoint.Of(lake.Metadata).Offsets);
        });

    [Fact]
    public Task A_table_that_fails_more_often_than_files_are_merged_is_still_merged() =>
        Scene.RunAsync(async scene =>
        {
            await FillAsync(scene, 8, stops: false);
            for (int failure = 0; failure < 4; failure++)
            {
                scene.Store.IsDown = true;
                await scene.UntilFailingAsync();
                scene.Store.IsDown = false;
                await scene.PassAsync(40);
            }
            Assert.Single(await scene.FilesAsync());
        });

    [Fact]
    public Task An_append_keeps_the_empty_manifests_that_another_writer_may_be_rewriting() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 1);
            var draft = new SnapshotDraft(lake);
            draft.Add(lake.Metadata.Specs[^1], (await scene.FilesAsync())[0] with { Status = EntryStatus.Removed });
            draft.Replaced.Add((await lake.ReadManifestsAsync(lake.Metadata.Current, default))[0].Path);
            await draft.CommitAsync("delete", Checkpoint.Of, default);
            TableMetadata table = await new SnapshotDraft(lake).CommitAsync("append", Checkpoint.Of, default);
            Assert.Equal(0, Assert.Single(await lake.ReadManifestsAsync(table.Current, default)).LiveFiles);
        });

    [Fact]
    public Task A_tag_keeps_its_files_and_a_table_without_gc_keeps_all() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 8);
            long second = lake.Metadata.Snapshots.Values.Single(static each => each.Summary["total-records"] == "2").Id;
            await new FileMerge(lake).RunAsync(default);
            await scene.EditAsync(
                (json, _) =>
                {
                    json["refs"]!["audit"] = new JsonObject { ["type"] = "tag", ["snapshot-id"] = second };
                    (json["properties"]!["history.expire.max-snapshot-age-ms"], json["properties"]!["gc.enabled"]) = ("0", "false");
                }
            );
            await SnapshotExpiry.RunAsync(lake, default);
            Assert.Equal(9, Count(scene, ".parquet"));
            await scene.EditAsync(static (json, _) => json["properties"]!["gc.enabled"] = "true");
            await SnapshotExpiry.RunAsync(lake, default);
            Assert.Equal(3, Count(scene, ".parquet"));
            await scene.RollBackAsync(second);
            await scene.AssertNumbersAsync(0, 1);
        });

    [Fact]
    public Task Expiring_the_snapshots_after_a_rollback_keeps_the_files_before_it() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 4);
            long third = lake.Metadata.Snapshots.Values.Single(static each => each.Summary["total-records"] == "3").Id;
            await scene.RollBackAsync(third);
            await scene.EditAsync(
                static (json, _) =>
                {
                    json["properties"]!["history.expire.max-snapshot-age-ms"] = "0";
                    json["properties"]!["history.expire.min-snapshots-to-keep"] = "10";
                }
            );
            await SnapshotExpiry.RunAsync(lake, default);
            Assert.Equal(3, Count(scene, ".parquet"));
            await scene.AssertNumbersAsync(0, 1, 2);
        });

    [Fact]
    public Task Only_their_age_expires_snapshots_and_tags() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 1);
            await scene.EditAsync(
                static (json, table) =>
                {
                    JsonObject head = json.Objects("snapshots").Last();
                    for (long id = 1, parent = table.Current!.Id; id <= 1100; parent = id++)
                    {
                        JsonNode copy = head.DeepClone();
                        (copy["snapshot-id"], copy["parent-snapshot-id"]) = (id, parent);
                        json["snapshots"]!.AsArray().Add(copy);
                    }
                    (json["current-snapshot-id"], json["refs"]!["main"]!["snapshot-id"]) = (1100L, 1100L);
                    json["refs"]!["kept"] = new JsonObject { ["type"] = "tag", ["snapshot-id"] = 1L };
                    json["refs"]!["old"] = new JsonObject
                    {
                        ["type"] = "tag",
                        ["snapshot-id"] = 1L,
                        ["max-ref-age-ms"] = 1000L,
                    };
                }
            );
            int snapshots = (await scene.OpenAsync()).Metadata.Snapshots.Count;
            await scene.PassAsync(2);
            await SnapshotExpiry.RunAsync(lake, default);
            Assert.Equal(snapshots, lake.Metadata.Snapshots.Count);
            Assert.Equal(["kept", "main"], lake.Metadata.References.Select(static each => each.Name).Order());
        });

    [Fact]
    public Task A_file_that_cannot_be_read_is_left_alone() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 9);
            ManifestEntry odd = (await scene.FilesAsync())[3];
            byte[] content = scene.Store.Memory.Find(Scene.KeyOf(odd.Path))!;
            // The type of the first page, as that of version 2.
            await scene.Store.Inner.PutAsync(Scene.KeyOf(odd.Path), (byte[])[.. content[..5], 6, .. content[6..]], default);
            await new FileMerge(lake).RunAsync(default);
            Assert.Equal([1, 8], (await scene.FilesAsync()).Select(static file => file.Rows).Order());
            await scene.Store.Inner.PutAsync(Scene.KeyOf(odd.Path), content, default);
            await scene.AssertNumbersAsync(Enumerable.Range(0, 9));
        });

    [Fact]
    public Task Files_with_equality_deletes_of_another_writer_are_left_alone() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 8);
            await CommitForeignDeletesAsync(scene);
            await new FileMerge(lake).RunAsync(default);
            Assert.Equal(9, (await scene.FilesAsync()).Count);
            Assert.Equal(2, (await lake.ReadManifestsAsync(lake.Metadata.Current, default)).Count);
        });

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 9)]
    public Task A_merge_needs_no_history_and_is_dropped_if_another_writer_has_added_deletes(bool deletes, int files) =>
        Scene.RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Merge = TimeSpan.FromSeconds(60) };
            await FillAsync(scene, 8, stops: false);
            (bool isHeld, var released) = (false, new TaskCompletionSource());
            scene.Store.BeforeRequest = request =>
                request.Kind == StoreRequestKind.Read && (isHeld = true) ? released.Task : Task.CompletedTask;
            await scene.UntilAsync(() => Task.FromResult(isHeld));
            // Nessie shows only the current snapshot.
            await (deletes ? CommitForeignDeletesAsync(scene) : scene.CommitForeignAsync("append", expiresOthers: true));
            released.SetResult();
            await scene.PassAsync(5);
            List<ManifestEntry> after = await scene.FilesAsync();
            Assert.Equal(
                (files, 8),
                (after.Count, after.Where(static file => file.Content == FileContent.Data).Sum(static file => file.Rows))
            );
        });

    [Fact]
    public Task Files_that_were_removed_as_orphans_cannot_be_committed() =>
        Scene.RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with
            {
                Expiry = TimeSpan.FromSeconds(5),
                Orphans = TimeSpan.FromSeconds(5),
                OrphanAge = TimeSpan.FromSeconds(5),
            };
            await FillAsync(scene, 1, stops: false);
            await scene.Store.Inner.PutAsync("t/data/00000-0-of-spark.parquet", new byte[1], default);
            string? written = null;
            var released = new TaskCompletionSource();
            scene.Store.AfterRequest = request =>
                request.Key.StartsWith("t/data/", StringComparison.Ordinal)
                && request.Kind == StoreRequestKind.Put
                && (written ??= request.Key) == request.Key
                    ? released.Task
                    : Task.CompletedTask;
            await scene.ProduceAsync(1, 1);
            await scene.UntilAsync(() => Task.FromResult(written is not null && scene.Store.Memory.Find(written) is null));
            released.SetResult();
            await scene.UntilRowsAsync(2);
            await scene.AssertNumbersAsync(0, 1);
            Assert.NotNull(scene.Store.Memory.Find("t/data/00000-0-of-spark.parquet"));
        });

    [Fact]
    public Task Full_manifests_leave_the_memory_before_their_commit() =>
        Scene.RunAsync(async scene =>
        {
            LakeTable lake = await FillAsync(scene, 1);
            ManifestEntry entry = (await scene.FilesAsync())[0];
            entry.File["file_path"] = new string('x', ManifestWriter.BytesMax / 2);
            (var draft, int before) = (new SnapshotDraft(lake), Count(scene, ".avro"));
            for (int i = 0; i < 5; i++)
                draft.Add(lake.Metadata.Specs[^1], entry);
            await draft.SpillAsync(default);
            Assert.Equal(before + 2, Count(scene, ".avro"));
            await draft.CommitAsync("append", Checkpoint.Of, default);
            Assert.Equal(6, (await scene.FilesAsync()).Count);
        });

    [Fact]
    public void A_file_has_a_name_like_those_of_Iceberg_that_only_its_table_recognizes()
    {
        TableMetadata[] tables =
        [
            .. Enumerable
                .Range(1, 2)
                .Select(static n => new TableMetadata(
                    Catalogs.MetadataFile.Create(
                        new Guid(n, 0, 0, new byte[8]),
                        "/t",
                        new MemoryTable().Schema,
                        new Dictionary<string, string>(),
                        0
                    )
                )),
        ];
        var file = new OwnFile(0x0123_4567_89ab, long.MaxValue);
        string key = file.ManifestKey(tables[0]);
        Assert.Equal("metadata/00000001-0123-4567-89ab-ffffffffffff-m32767.avro", key);
        Assert.Equal([file, null], tables.Select(table => OwnFile.Find(key, table)));
    }

    [Fact]
    public void A_partition_is_merged_by_tiers_until_it_is_cold()
    {
        LiveFile[] files =
        [
            .. Enumerable
                .Range(0, 10)
                .Select(static n => new LiveFile(
                    $"{n}",
                    n < 8 ? 1000
                        : n < 9 ? 1 << 20
                        : 1 << 26,
                    1,
                    1,
                    new(0, null),
                    default,
                    "",
                    5
                )),
        ];
        Assert.Empty(FileInventory.ChooseSmall(files[1..], coldMs: 4));
        Assert.Equal(files[..8], FileInventory.ChooseSmall(files, coldMs: 4));
        Assert.Equal(files[..9], FileInventory.ChooseSmall(files, coldMs: 5));
    }

    private static int Count(Scene scene, string end) => scene.Store.Memory.Keys.Count(key => key.EndsWith(end, StringComparison.Ordinal));

    private static async Task CommitForeignDeletesAsync(Scene scene)
    {
        LakeTable lake = await scene.OpenAsync();
        ManifestEntry deletes = (await scene.FilesAsync())[0] with { Sequence = null, FileSequence = null };
        (deletes.File["content"], deletes.File["file_path"]) = ((int)FileContent.EqualityDeletes, Scene.Folder + "/data/deletes.parquet");
        var draft = new SnapshotDraft(lake);
        draft.Add(lake.Metadata.Specs[^1], deletes);
        await draft.CommitAsync("delete", Checkpoint.Of, default);
    }

    // Commits one file for each record.
    private static async Task<LakeTable> FillAsync(Scene scene, int files, bool stops = true)
    {
        await scene.CreateAsync();
        SimulatedService worker = scene.StartWorker();
        for (int n = 0; n < files; n++)
        {
            await scene.ProduceAsync(n, 1);
            await scene.UntilRowsAsync(n + 1);
        }
        if (stops)
            worker.Kill();
        return await scene.OpenAsync();
    }
}
