using System.Runtime.CompilerServices;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.ObjectStores;

/// <summary>Describes the result of a step of <see cref="StoreCheck"/>.</summary>
/// <param name="Name">What was tried.</param>
/// <param name="Took">How long it took.</param>
/// <param name="Failure">Why it failed; null if it works.</param>
public sealed record CheckedStep(string Name, TimeSpan Took, ObjectStoreException? Failure);

/// <summary>Tries what a node needs of a store.</summary>
public static class StoreCheck
{
    private const string Folder = OwnObjects.CheckPrefix;

    // More than one part of an upload, unless parts are configured larger.
    private const int LargeBytes = 9 * 1024 * 1024;

    private const int RacingWriters = 4;

    /// <summary>Finds a wrong bucket, folder or credential. Writes nothing.</summary>
    /// <exception cref="ObjectStoreException">The store cannot be used.</exception>
    public static async Task ProbeAsync(IObjectStore store, CancellationToken cancellation)
    {
        await foreach (ObjectInfo _ in store.ListAsync(Folder, cancellation))
            break;
        // S3 refuses to read a missing object unless the whole bucket may be listed.
        await store.GetAsync(Folder + "absent", 0, cancellation);
    }

    /// <summary>
    /// Writes, reads, lists and deletes objects under <c>moldau-check/</c>. Ends early if the store cannot be reached or written.
    /// </summary>
    public static async IAsyncEnumerable<CheckedStep> RunAsync(
        IObjectStore store,
        IScheduler scheduler,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach ((string name, bool isNeeded, Func<Task> run) in new Steps(store, scheduler, cancellation).All())
        {
            long begin = scheduler.Time.GetTimestamp();
            ObjectStoreException? failure = null;
            try
            {
                await run();
            }
            catch (ObjectStoreException found)
            {
                failure = found;
            }
            yield return new CheckedStep(name, scheduler.Time.GetElapsedTime(begin), failure);
            if (failure is not null && isNeeded)
                yield break;
        }
    }

    // Each writer has other bytes, so that the object shows who has won, whatever the answers say.
    private static async Task PutOnceAsync(IObjectStore store, string key, Action<bool, string> expect, CancellationToken cancellation)
    {
        const string Harm = "Two clusters that start at once could both claim it, and two writers of a table could lose commits";
        Task<bool>[] race = [.. Enumerable.Range(0, RacingWriters).Select(PutAsync)];
        await ((Task)Task.WhenAll(race)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        int[] winners =
        [
            .. race.Index()
                .Where(static each => each.Item is { IsCompletedSuccessfully: true, Result: true })
                .Select(static each => each.Index),
        ];
        // A service may fail the losers of a race, as S3 does with 409.
        if (winners.Length == 0)
            await Task.WhenAll(race);
        expect(winners.Length > 0, "refuses a conditional write of a new object");
        expect(
            winners.Length == 1,
            $"ignores the condition of a write: {winners.Length} of {RacingWriters} writers have created one object. {Harm}"
        );
        expect(
            !await PutAsync(RacingWriters) && await store.GetAsync(key, 1, cancellation) is [var kept] && kept == winners[0],
            $"ignores the condition of a write, and replaces the object. {Harm}"
        );

        async Task<bool> PutAsync(int writer) => await store.PutIfAbsentAsync(key, new[] { (byte)writer }, cancellation);
    }

    private sealed class Steps
    {
        private readonly IObjectStore store;
        private readonly CancellationToken cancellation;
        private readonly byte[] content = new byte[16];
        private readonly string folder;

        public Steps(IObjectStore store, IScheduler scheduler, CancellationToken cancellation)
        {
            (this.store, this.cancellation) = (store, cancellation);
            scheduler.FillRandom(content);
            folder = $"{Folder}{Convert.ToHexStringLower(content, 0, 4)}/";
        }

        private string Small => folder + "small";

        private string Once => folder + "once";

        private string Large => folder + "large";

        public (string Name, bool IsNeeded, Func<Task> Run)[] All() =>
            [
                ("connect and log in", true, () => ProbeAsync(store, cancellation)),
                ("write", true, () => store.PutAsync(Small, content, cancellation)),
                ("read", false, ReadAsync),
                ("list", false, async () => Expect((await ListAsync()).Contains(Small), "does not list an object that was written")),
                ("write only if absent", false, () => PutOnceAsync(store, Once, Expect, cancellation)),
                ("write in parts", false, UploadAsync),
                ("write in parts only if absent", false, UploadOnceAsync),
                ("discard unfinished uploads", false, () => store.AbortUploadsAsync(Large, cancellation)),
                ("delete", false, DeleteAsync),
            ];

        private async Task ReadAsync()
        {
            byte[] range = new byte[4];
            byte[]? whole = await store.GetAsync(Small, content.Length, cancellation);
            await store.ReadAsync(Small, 3, range, cancellation);
            Expect(
                content.SequenceEqual(whole ?? []) && range.SequenceEqual(content.AsSpan(3, 4)),
                "returns other bytes than were written"
            );
        }

        private async Task UploadAsync()
        {
            await using IObjectUpload upload = store.BeginUpload(Large);
            await upload.WriteAsync(new byte[LargeBytes], cancellation);
            await upload.WriteAsync(content, cancellation);
            await upload.CompleteAsync(cancellation);
            byte[] end = new byte[content.Length];
            await store.ReadAsync(Large, LargeBytes, end, cancellation);
            Expect(end.SequenceEqual(content), "returns other bytes than were written");
        }

        private async Task UploadOnceAsync()
        {
            await using IObjectUpload upload = store.BeginUpload(Small);
            await upload.WriteAsync(new byte[LargeBytes], cancellation);
            Expect(
                !await upload.CompleteIfAbsentAsync(cancellation),
                "ignores the condition of an upload in parts, and replaces the object. A sink could replace a file "
                    + "by one with other records"
            );
        }

        private async Task DeleteAsync()
        {
            await store.DeleteAsync([Small, Once, Large], cancellation);
            Expect((await ListAsync()).Count == 0, $"still lists the deleted objects under {folder}");
        }

        private ValueTask<List<string>> ListAsync() =>
            store.ListAsync(folder, cancellation).Select(static found => found.Key).ToListAsync(cancellation);

        private void Expect(bool isMet, string otherwise)
        {
            if (!isMet)
                throw new ObjectStoreException(ObjectStoreFailure.Invalid, $"the object store {store.Address} {otherwise}");
        }
    }
}
