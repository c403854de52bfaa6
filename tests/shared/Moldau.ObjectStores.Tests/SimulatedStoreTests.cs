using Moldau.Simulation;

namespace Moldau.ObjectStores.Tests;

public sealed class FaultyStoreTests : StoreContract
{
    protected override bool IsUnreliable => true;

    protected override IObjectStore Open() =>
        new SimulatedObjectStore(RealScheduler, seed: 7)
        {
            Latency = TimeSpan.FromMilliseconds(1),
            FailurePermille = 80,
            ThrottlePermille = 80,
            LostAnswerPermille = 80,
        };
}

public sealed class SimulatedStoreTests : StoreContract
{
    [Fact]
    public void A_request_takes_its_latency_and_the_time_of_its_bytes() => Simulate(1, async (world, store) =>
        {
            (store.Latency, store.BytesPerSecond) = (TimeSpan.FromMilliseconds(20), 1000);
            await store.PutAsync("a", Bytes(500), Token);
            Assert.Equal(TimeSpan.FromMilliseconds(520).Ticks, world.NowTicks);
            await store.ReadAsync("a", 400, new byte[300], Token);
            Assert.Equal(TimeSpan.FromMilliseconds(640).Ticks, world.NowTicks);
            Assert.Equal((2, 500, 100), (store.Requests, store.BytesOf(StoreRequestKind.Put), store.BytesOf(StoreRequestKind.Read)));
        });

    [Fact]
    public void Only_a_write_whose_answer_is_lost_takes_effect() => Simulate(1, static async (_, store) =>
        {
            store.IsDown = true;
            await FailsAsync(ObjectStoreFailure.Unavailable, () => store.PutAsync("down", Bytes(1), Token));
            (store.IsDown, store.FailurePermille) = (false, 1000);
            await FailsAsync(ObjectStoreFailure.Unavailable, () => store.PutAsync("failed", Bytes(1), Token));
            (store.FailurePermille, store.ThrottlePermille) = (0, 1000);
            await FailsAsync(ObjectStoreFailure.Throttled, () => store.PutAsync("throttled", Bytes(1), Token));
            (store.ThrottlePermille, store.LostAnswerPermille) = (0, 1000);
            await FailsAsync(ObjectStoreFailure.Unavailable, () => store.PutAsync("lost", Bytes(1), Token));
            Assert.Equal(["lost"], store.Memory.Keys);
        });

    [Fact]
    public void A_held_request_waits_until_it_is_released_or_cancelled() => Simulate(1, static async (_, store) =>
        {
            var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var giveUp = new CancellationTokenSource();
            store.BeforeRequest = request => request.Key == "free" ? Task.CompletedTask : release.Task;
            Task held = store.PutAsync("held", Bytes(1), Token);
            Task cancelled = store.PutAsync("cancelled", Bytes(1), giveUp.Token);
            await store.PutAsync("free", Bytes(1), Token);
            giveUp.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
            Assert.Equal(["free"], store.Memory.Keys);
            release.SetResult();
            await held;
            Assert.Equal(["free", "held"], store.Memory.Keys);
        });

    [Fact]
    public void A_seed_repeats_faults_and_their_times()
    {
        Assert.Equal(Play(3), Play(3));
        Assert.NotEqual(Play(3), Play(4));

        static List<string> Play(ulong seed)
        {
            List<string> story = [];
            Simulate(seed, async (world, store) =>
            {
                (store.Jitter, store.FailurePermille, store.LostAnswerPermille) = (TimeSpan.FromSeconds(1), 200, 200);
                foreach (Task put in Enumerable.Range(0, 20).Select(key => store.PutAsync($"{key}", Bytes(1), Token)).ToArray())
                    story.Add($"{(await Record.ExceptionAsync(() => put))?.Message} {world.NowTicks}");
                (store.FailurePermille, store.LostAnswerPermille) = (0, 0);
                await foreach (ObjectInfo found in store.ListAsync("", Token))
                    story.Add(found.Key);
            });
            return story;
        }
    }

    protected override IObjectStore Open() => new SimulatedObjectStore(RealScheduler);

    private static void Simulate(ulong seed, Func<SimulatedWorld, SimulatedObjectStore, Task> scenario)
    {
        using var world = new SimulatedWorld(seed);
        world.Run(() => scenario(world, new SimulatedObjectStore(world.Driver.Scheduler, seed)));
    }
}
