using System.Threading.Channels;

namespace Moldau.Testing.Tests.Simulated;

/// <summary>Code that leaves the simulation is reported with its name, and with what to use instead.</summary>
[Collection(nameof(Simulations))]
public sealed class ViolationTests
{
    private const string Rules = "await Task.Delay(time, kafka.Time) instead of Task.Delay(time)";

    private static readonly SimulatedKafkaOptions OneNode = new() { Nodes = 1 };

    [Fact]
    public async Task A_task_on_the_thread_pool_is_reported()
    {
        SeedFailedException found = await FailAsync(async _ => await Task.Run(static () => Thread.Sleep(10)));
        Assert.Contains(
            "ViolationTests.A_task_on_the_thread_pool_is_reported runs on the thread pool",
            found.Message,
            StringComparison.Ordinal
        );
        Assert.Contains(Rules, found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_method_that_continues_on_the_thread_pool_is_reported()
    {
        SeedFailedException found = await FailAsync(static async kafka => await ContinueElsewhereAsync(kafka));
        Assert.Contains("ViolationTests.ContinueElsewhereAsync runs on the thread pool", found.Message, StringComparison.Ordinal);

        static async Task ContinueElsewhereAsync(SimulatedKafka kafka)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), kafka.Time).ConfigureAwait(false);
            await kafka.ProduceAsync("orders", null, "x");
        }
    }

    [Fact]
    public async Task A_wait_in_real_time_is_reported()
    {
        SeedFailedException found = await FailAsync(static async _ => await Task.Delay(20, TestContext.Current.CancellationToken));
        Assert.Contains("ViolationTests.A_wait_in_real_time_is_reported waits for another thread", found.Message, StringComparison.Ordinal);
        Assert.Contains(Rules, found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deadlock_is_reported_with_the_methods_that_wait()
    {
        var never = Channel.CreateUnbounded<int>();
        SeedFailedException found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            SimulatedKafka.RunAsync(seed: 3, _ => OuterAsync(), OneNode with { TimeLimit = TimeSpan.FromHours(1) })
        );
        Assert.StartsWith("seed 3, simulated time 0.01:00:0", found.Message, StringComparison.Ordinal);
        Assert.Contains("deadlock: ViolationTests.OuterAsync > ViolationTests.InnerAsync waits", found.Message, StringComparison.Ordinal);

        async Task OuterAsync() => await InnerAsync();

        async Task InnerAsync() => await never.Reader.ReadAsync();
    }

    [Fact]
    public async Task The_exception_of_a_test_is_the_inner_one()
    {
        SeedFailedException found = await FailAsync(static _ => throw new InvalidDataException("bug"));
        Assert.IsType<InvalidDataException>(found.InnerException);
        Assert.EndsWith(": bug", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_exception_that_leaves_a_service_fails_the_test()
    {
        SeedFailedException found = await FailAsync(static async kafka =>
        {
            kafka.StartService("billing", static _ => throw new InvalidDataException("bug"));
            await kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
        });
        Assert.Contains("InvalidDataException escaped billing", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_the_seed_does_not_decide_is_shown_by_two_runs()
    {
        int run = 0;
        SeedFailedException found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            SimulatedKafka.RunAsync(
                seed: 1,
                async kafka => await kafka.ProduceAsync("orders", null, $"run {++run}"),
                OneNode with
                {
                    PlaysTwice = true,
                }
            )
        );
        Assert.Contains("two runs differ", found.Message, StringComparison.Ordinal);
        await SimulatedKafka.RunAsync(
            seed: 1,
            async kafka => await kafka.ProduceAsync("orders", null, "x"),
            OneNode with
            {
                PlaysTwice = true,
            }
        );
    }

    [Fact]
    public async Task Seeds_without_an_end_are_refused() =>
        Assert.Contains(
            "such as ..100",
            (await Assert.ThrowsAsync<ArgumentException>(() => SimulatedKafka.RunAsync(5.., static _ => Task.CompletedTask))).Message,
            StringComparison.Ordinal
        );

    private static Task<SeedFailedException> FailAsync(Func<SimulatedKafka, Task> test) =>
        Assert.ThrowsAsync<SeedFailedException>(() => SimulatedKafka.RunAsync(seed: 1, test, OneNode));
}
