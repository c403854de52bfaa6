using Microsoft.Extensions.Time.Testing;
using Moldau.ObjectStores.Folders;
using Moldau.Runtime;

namespace Moldau.ObjectStores.Tests;

public sealed class DirectoryStoreTests : StoreContract
{
    private readonly Scratch folder = new();

    [Fact]
    public async Task A_missing_root_is_named_and_never_created()
    {
        using var store = new DirectoryObjectStore(folder.PathOf("unmounted"), RealScheduler);
        Func<Task>[] calls =
        [
            () => store.PutAsync("a/b", Bytes(1), Token),
            () => store.GetAsync("a/b", 1, Token),
            () => store.DeleteAsync(["a/b"], Token),
            () => StoreCheck.ProbeAsync(store, Token),
        ];
        foreach (Func<Task> call in calls)
            Assert.Contains(
                $"no folder {folder.PathOf("unmounted")}",
                await FailsAsync(ObjectStoreFailure.NoSuchStore, call),
                StringComparison.Ordinal
            );
        Assert.Empty(folder.Entries());
    }

    [Fact]
    public async Task An_object_is_the_file_under_prefix_and_key_and_its_folders_go_with_it()
    {
        await Store.PutAsync("t/0/a.log", Bytes(3), Token);
        Assert.True(await Store.PutIfAbsentAsync("t/1/b", Bytes(1), Token));
        Assert.False(await Store.PutIfAbsentAsync("t/1/b", Bytes(1), Token));
        await using (IObjectUpload discarded = Store.BeginUpload("u/large"))
            await discarded.WriteAsync(Bytes(LargeBytes), Token);
        Assert.Equal(["prod", "prod/x-t", "prod/x-t/0", "prod/x-t/0/a.log", "prod/x-t/1", "prod/x-t/1/b"], folder.Entries());
        Assert.Equal(Bytes(3), File.ReadAllBytes(folder.PathOf("prod/x-t/0/a.log")));
        await Store.DeleteAsync(["t/0/a.log", "t/1/b"], Token);
        Assert.Empty(folder.Entries());
    }

    [Fact]
    public void A_write_whose_fsync_fails_is_not_confirmed()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux takes writes to /dev/null, and refuses to flush them");
        File.CreateSymbolicLink(folder.PathOf("upload"), "/dev/null");
        IOException failure = Assert.Throws<IOException>(() => new ObjectFolder(folder.Root).Write("upload", 1, "part"u8));
        Assert.Contains("flush", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData('t', 254)]
    [InlineData('t', 272)] // The longest name of a topic, with its id.
    [InlineData('ü', 400)]
    public async Task A_folder_may_have_a_longer_name_than_the_file_system_allows(char letter, int length)
    {
        string topic = new(letter, length);
        string[] keys = [$"{topic}/0/a.log", $"{topic}/0/b.log", $"{topic}2/0/a.log"];
        await Store.PutAsync(keys[0], Bytes(3), Token);
        Assert.True(await Store.PutIfAbsentAsync(keys[2], Bytes(1), Token));
        await using (IObjectUpload upload = Store.BeginUpload(keys[1]))
        {
            await upload.WriteAsync(Bytes(5), Token);
            await upload.CompleteAsync(Token);
        }

        Assert.Equal(Bytes(3), await Store.GetAsync(keys[0], 3, Token));
        Assert.Equal(5, await Store.ReadAsync(keys[1], 0, new byte[9], Token));
        foreach (string start in (string[])["", topic[..230], topic, topic + "/", topic + "2", topic + "3"])
        {
            List<ObjectInfo> listed = await Store.ListAsync(start, Token).ToListAsync(Token);
            Assert.Equal(
                keys.Where(key => key.StartsWith(start, StringComparison.Ordinal)),
                listed.Select(static each => each.Key).Order(StringComparer.Ordinal)
            );
        }

        await Store.AbortUploadsAsync(keys[1], Token);
        await Store.DeleteAsync(keys, Token);
        Assert.Empty(folder.Entries());
    }

    [Fact]
    public async Task A_folder_of_255_bytes_keeps_its_name()
    {
        await Store.PutAsync(new string('t', 253) + "/a", Bytes(1), Token);
        Assert.True(File.Exists(folder.PathOf($"prod/x-{new string('t', 253)}/a")));
    }

    [Fact]
    public async Task A_name_cannot_be_both_file_and_folder()
    {
        await Store.PutAsync("a/b", Bytes(1), Token);
        await FailsAsync(ObjectStoreFailure.Invalid, () => Store.PutAsync("a", Bytes(1), Token));
        await FailsAsync(ObjectStoreFailure.Invalid, () => Store.PutAsync("a/b/c", Bytes(1), Token));
        Assert.Equal(["prod", "prod/x-a", "prod/x-a/b"], folder.Entries());
    }

    [Fact]
    public async Task Calls_on_a_hanging_mount_end_in_time_and_their_late_work_is_harmless()
    {
        await Store.PutAsync("a", Bytes(8), Token);
        var mount = new HangingMount();
        using var store = new DirectoryObjectStore(folder.Root, mount, "prod/x-");
        byte[] target = new byte[8];
        Task reading = store.ReadAsync("a", 0, target, Token);
        Task writing = store.PutAsync("a", Bytes(8, seed: 2), Token);
        mount.Clock.Advance(BoundedObjectStore.DefaultCallTime);
        await FailsAsync(ObjectStoreFailure.Unavailable, () => reading);
        await FailsAsync(ObjectStoreFailure.Unavailable, () => writing);

        Assert.Equal(2, mount.Waiting.Count);
        mount.Waiting.ForEach(static work => work());
        Assert.Equal(new byte[8], target);
        Assert.Equal(Bytes(8), await Store.GetAsync("a", 8, Token));
        await Store.AbortUploadsAsync("a", Token);
        Assert.Equal(["prod", "prod/x-a"], folder.Entries());
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        folder.Dispose();
    }

    protected override IObjectStore Open() => OpenUrl(folder.Root, Pairs("key.prefix=prod/x-"));

    private sealed class HangingMount : IScheduler
    {
        public FakeTimeProvider Clock { get; } = new();

        public List<Action> Waiting { get; } = [];

        public TimeProvider Time => Clock;

        public void FillRandom(Span<byte> target) => target.Clear();

        public Task Start(string name, Func<Task> loop) => loop();

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(delay, Clock, cancellation);

        public Task RunBlocking(Action work)
        {
            Waiting.Add(work);
            return new TaskCompletionSource().Task;
        }
    }
}
