namespace Moldau.ObjectStores.Tests;

/// <summary>Checks the promises of <see cref="IObjectStore"/>. Each kind of store derives from it.</summary>
public abstract class StoreContract : IAsyncLifetime
{
    private const int Mebibyte = 1024 * 1024;

    protected IObjectStore Store { get; private set; } = null!;

    /// <summary>Gets whether the store fails on purpose, so that calls are repeated as a node repeats them.</summary>
    protected virtual bool IsUnreliable => false;

    /// <summary>Gets a number of objects that is more than one request lists or deletes.</summary>
    protected virtual int ManyObjects => 120;

    /// <summary>Gets a size of three parts.</summary>
    protected virtual int LargeBytes => 16 * Mebibyte + 77;

    /// <summary>Gets whether the store can discard the parts of an upload.</summary>
    protected virtual bool AbortsUploads => true;

    /// <summary>Gets whether the store answers a read of a folder as if it were an object.</summary>
    protected virtual bool ServesFolders => false;

    public ValueTask InitializeAsync()
    {
        Store = Open();
        return default;
    }

    public virtual ValueTask DisposeAsync()
    {
        Store?.Dispose();
        GC.SuppressFinalize(this);
        return default;
    }

    [Theory]
    [InlineData("")]
    [InlineData("../outside")]
    [InlineData("a/../../outside")]
    [InlineData("/absolute")]
    [InlineData("a//b")]
    [InlineData("a\\b")]
    [InlineData("a\nb")]
    [InlineData("a.moldau-upload")]
    public async Task An_invalid_key_is_refused_by_every_call(string key)
    {
        Func<Task>[] calls =
        [
            () => Store.PutAsync(key, Bytes(1), Token),
            () => Store.PutIfAbsentAsync(key, Bytes(1), Token),
            () => Store.BeginUpload(key).CompleteAsync(Token),
            () => Store.GetAsync(key, 1, Token),
            () => Store.ReadAsync(key, 0, new byte[1], Token),
            () => Store.DeleteAsync([key], Token),
            () => Store.AbortUploadsAsync(key, Token),
            () => ListAsync(key + (key.EndsWith("upload", StringComparison.Ordinal) ? "//" : "/")),
        ];
        foreach (Func<Task> call in calls)
            await FailsAsync(ObjectStoreFailure.Invalid, () => RepeatAsync(call));
    }

    [Fact]
    public async Task A_missing_object_is_null_as_a_whole_and_a_failure_as_a_range()
    {
        await PutAsync("folder/other", Bytes(1));
        foreach (
            string key in (string[])["absent", "folder/absent", "no/such/folder", "folder/other/below", ServesFolders ? "absent" : "folder"]
        )
        {
            Assert.Null(await GetAsync(key));
            string message = await FailsAsync(ObjectStoreFailure.NoSuchObject, () => ReadAsync(key, 0, 1));
            Assert.Contains(key, message, StringComparison.Ordinal);
            Assert.Contains(Store.Address, message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_object_above_the_limit_is_refused()
    {
        await PutAsync("a", Bytes(100));
        Assert.Equal(Bytes(100), await RepeatAsync(() => Store.GetAsync("a", 100, Token)));
        await FailsAsync(ObjectStoreFailure.Invalid, () => RepeatAsync(() => Store.GetAsync("a", 99, Token)));
    }

    [Fact]
    public async Task A_cancelled_call_has_no_effect()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.PutAsync("a", Bytes(1), new CancellationToken(true)));
        Assert.Empty(await ListAsync(""));
    }

    [Theory]
    [InlineData("events-_ANRYxFKTvucXo55H0z3Tg/0/00000000000000001585-k-kZ8Xh8T46EjmtpuLEUYA.rsm-manifest")]
    [InlineData("day=2026-01-01/a b+c%2F&d#é.parquet")]
    [InlineData(".hidden")]
    public async Task A_put_replaces_the_object_under_its_key(string key)
    {
        await PutAsync(key, Bytes(1000));
        await PutAsync(key, Bytes(10, seed: 2));
        Assert.Equal(Bytes(10, seed: 2), await GetAsync(key));
        ObjectInfo listed = Assert.Single(await RepeatAsync(() => Store.ListAsync("", Token).ToListAsync(Token).AsTask()));
        Assert.Equal((key, 10), (listed.Key, listed.SizeBytes));
        Assert.InRange(listed.Modified, DateTimeOffset.UtcNow.AddMinutes(-20), DateTimeOffset.UtcNow.AddMinutes(20));
    }

    [Fact]
    public async Task A_range_ends_where_the_object_does()
    {
        byte[] content = Bytes(600_000);
        await PutAsync("a", content);
        await PutAsync("empty", []);
        Assert.Equal(content[7..590_007], await ReadAsync("a", 7, 590_000));
        Assert.Equal(content[599_990..], await ReadAsync("a", 599_990, 100));
        Assert.Empty(await ReadAsync("a", 600_000, 100));
        Assert.Empty(await ReadAsync("a", 5_000_000_000, 100));
        Assert.Empty(await ReadAsync("a", 5, 0));
        Assert.Empty(await ReadAsync("empty", 0, 100));
        Assert.Empty((await GetAsync("empty"))!);
    }

    [Fact]
    public async Task Of_racing_conditional_puts_one_wins()
    {
        bool[] won = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(writer => RepeatAsync(() => Store.PutIfAbsentAsync("locks/owner", Bytes(9, writer), Token)))
        );
        byte[]? stored = await GetAsync("locks/owner");
        int winner = Assert.Single(Enumerable.Range(0, 8), writer => Bytes(9, writer).SequenceEqual(stored!));
        Assert.True(won[winner] || IsUnreliable);
        Assert.DoesNotContain(true, won.Where((_, writer) => writer != winner));
        Assert.False(await RepeatAsync(() => Store.PutIfAbsentAsync("locks/owner", Bytes(1), Token)));
        Assert.Equal(stored, await GetAsync("locks/owner"));
        Assert.Equal(["locks/owner"], await ListAsync(""));
    }

    [Fact]
    public async Task An_upload_appears_when_it_is_complete()
    {
        foreach (int size in (int[])[0, 1000, LargeBytes])
        {
            byte[] content = Bytes(size);
            string key = $"uploads/{size}";
            await RepeatAsync(async () =>
            {
                await Store.DeleteAsync([key], Token);
                await using IObjectUpload upload = Store.BeginUpload(key);
                await WritePiecesAsync(upload, content);
                Assert.Empty(await ListAsync(key));
                await upload.CompleteAsync(Token);
            });
            Assert.True((await GetAsync(key))!.SequenceEqual(content));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_conditional_upload_creates_an_object_and_never_replaces_one(bool hasParts)
    {
        byte[] content = Bytes(hasParts ? LargeBytes / 2 + 1 : 7);
        await PutAsync("taken", Bytes(5));
        await RepeatAsync(async () =>
        {
            await Store.DeleteAsync(["free"], Token);
            Assert.True(await UploadAsync("free"));
            Assert.False(await UploadAsync("taken"));
        });
        Assert.True((await GetAsync("free"))!.SequenceEqual(content));
        Assert.Equal(Bytes(5), await GetAsync("taken"));
        Assert.Equal(["free", "taken"], await ListAsync(""));

        async Task<bool> UploadAsync(string key)
        {
            await using IObjectUpload upload = Store.BeginUpload(key);
            await WritePiecesAsync(upload, content);
            return await upload.CompleteIfAbsentAsync(Token);
        }
    }

    [Fact]
    public async Task A_disposed_upload_leaves_the_earlier_object()
    {
        await PutAsync("a", Bytes(5));
        await RepeatAsync(async () =>
        {
            await using IObjectUpload upload = Store.BeginUpload("a");
            await WritePiecesAsync(upload, Bytes(LargeBytes / 2 + 1));
        });
        Assert.Equal(Bytes(5), await GetAsync("a"));
        Assert.Equal(["a"], await ListAsync(""));
    }

    [Fact]
    public async Task Aborting_ends_the_uploads_of_that_key_only()
    {
        await RepeatAsync(() => Store.AbortUploadsAsync("never/written", Token));
        byte[] content = Bytes(LargeBytes / 2 + 1);
        await RepeatAsync(async () =>
        {
            await using IObjectUpload aborted = Store.BeginUpload("f/a");
            await using IObjectUpload kept = Store.BeginUpload("f/a.log");
            await WritePiecesAsync(aborted, content);
            await WritePiecesAsync(kept, content);
            await Store.AbortUploadsAsync("f/a", Token);
            await kept.CompleteAsync(Token);
            if (AbortsUploads)
                await Assert.ThrowsAsync<ObjectStoreException>(() => aborted.CompleteAsync(Token));
        });
        Assert.Equal(["f/a.log"], await ListAsync(""));
    }

    [Fact]
    public async Task A_listing_has_the_keys_that_begin_with_a_text_at_any_depth()
    {
        string[] keys = ["t-1/0/a", "t-1/0/b", "t-1/10/a", "t-10/0/a", "t.x", "u"];
        await Task.WhenAll(keys.Select(key => PutAsync(key, Bytes(1))));
        foreach (string prefix in (string[])["", "t", "t-1", "t-1/", "t-1/1", "t-1/0/a", "t-1/0/a/", "v", "v/w/"])
            Assert.Equal(keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)), await ListAsync(prefix));
    }

    [Fact]
    public async Task A_deletion_takes_the_named_objects_and_accepts_missing_ones()
    {
        await Task.WhenAll(((string[])["a/b/1", "a/b/2", "a/c/1", "d"]).Select(key => PutAsync(key, Bytes(1))));
        await RepeatAsync(() => Store.DeleteAsync([], Token));
        await RepeatAsync(() => Store.DeleteAsync(["a/b/1", "a/c/1", "a/c/1", "absent", "no/folder", "a/b", "d/below"], Token));
        Assert.Equal(["a/b/2", "d"], await ListAsync(""));
    }

    [Fact]
    public async Task Many_objects_are_listed_and_deleted()
    {
        string[] keys = [.. Enumerable.Range(0, ManyObjects).Select(static number => $"many/{number:D5}")];
        foreach (string[] some in keys.Chunk(8))
            await Task.WhenAll(some.Select(key => PutAsync(key, [])));
        Assert.Equal(keys, await ListAsync("many/"));
        await RepeatAsync(() => Store.DeleteAsync(keys, Token));
        Assert.Empty(await ListAsync(""));
    }

    [Fact]
    public Task Writers_and_deleters_of_one_folder_do_not_disturb_each_other() =>
        Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async writer =>
                {
                    for (int round = 0; round < 10; round++)
                    {
                        string key = $"topic/0/{writer}";
                        await PutAsync(key, Bytes(3, round));
                        Assert.Equal(Bytes(3, round), await GetAsync(key));
                        await RepeatAsync(() => Store.DeleteAsync([key], Token));
                    }
                })
        );

    /// <summary>Opens an empty store.</summary>
    protected abstract IObjectStore Open();

    private static async Task WritePiecesAsync(IObjectUpload upload, byte[] content)
    {
        byte[] reused = new byte[300_001];
        foreach (byte[] piece in content.Chunk(reused.Length))
        {
            piece.CopyTo(reused, 0);
            await upload.WriteAsync(reused.AsMemory(0, piece.Length), Token);
            Array.Clear(reused);
        }
    }

    private Task PutAsync(string key, byte[] content) => RepeatAsync(() => Store.PutAsync(key, content, Token));

    private Task<byte[]?> GetAsync(string key) => RepeatAsync(() => Store.GetAsync(key, int.MaxValue, Token));

    private async Task<byte[]> ReadAsync(string key, long position, int count)
    {
        byte[] target = new byte[count];
        return target[..await RepeatAsync(() => Store.ReadAsync(key, position, target, Token))];
    }

    private Task<List<string>> ListAsync(string prefix) =>
        RepeatAsync(() =>
            Store.ListAsync(prefix, Token).Select(static found => found.Key).Order(StringComparer.Ordinal).ToListAsync(Token).AsTask()
        );

    private async Task RepeatAsync(Func<Task> call) =>
        await RepeatAsync(async () =>
        {
            await call();
            return true;
        });

    private async Task<T> RepeatAsync<T>(Func<Task<T>> call)
    {
        for (int left = IsUnreliable ? 500 : 0; ; left--)
        {
            try
            {
                return await call();
            }
            catch (ObjectStoreException e) when (left > 0 && e.Failure is ObjectStoreFailure.Unavailable or ObjectStoreFailure.Throttled)
            {
                // Again.
            }
        }
    }
}
