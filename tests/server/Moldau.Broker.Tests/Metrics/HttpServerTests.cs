using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Http;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Metrics;

public sealed class HttpServerTests
{
    private const string Host = "driver";

    [Fact]
    public void Answers_that_never_end_do_not_keep_their_connections() =>
        Run(
            async (world, http) =>
            {
                List<Task<string>> hanging = await BeginAsync(world, HttpLimits.Connections, () =>
                    http.SendAsync("GET /hangs HTTP/1.1\r\nHost: a\r\n\r\n")
                );
                await world.Driver.Scheduler.Delay(HttpLimits.AnswerTime + TimeSpan.FromSeconds(1));
                foreach (Task<string> request in hanging)
                    Assert.Equal("", await request);
                Assert.Equal((200, "answered"), await http.GetAsync("/"));
            }
        );

    [Fact]
    public void A_new_connection_displaces_the_one_that_has_been_idle_for_longest() =>
        Run(
            async (world, http) =>
            {
                List<Task<string>> silent = [];
                for (int i = 0; i < HttpLimits.Connections; i++)
                {
                    // The first ones are answered last.
                    silent.Add(http.SendAsync(i < 2 ? "GET /slow HTTP/1.1\r\nHost: a\r\n\r\n" : ""));
                    await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
                }

                await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
                Assert.Equal((200, "answered"), await http.GetAsync("/"));
                await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal([2], Enumerable.Range(0, silent.Count).Where(i => silent[i].IsCompleted));
            }
        );

    [Fact]
    public void More_clients_than_connections_are_all_served() =>
        Run(
            async (world, http) =>
            {
                // Each answer takes longer than a connection may be idle.
                List<Task<(int, string)>> requests = await BeginAsync<(int, string)>(world, HttpLimits.Connections + 100, () =>
                    http.GetAsync("/slower")
                );
                foreach (Task<(int, string)> request in requests)
                    Assert.Equal((200, "answered"), await request);
            }
        );

    [Fact]
    public void Clients_that_never_finish_their_requests_do_not_keep_others_out() =>
        Run(
            async (world, http) =>
            {
                List<Task<string>> slow = await BeginAsync(world, HttpLimits.Connections + 100, () => http.SendAsync("GET / HT"));
                long start = world.Driver.Scheduler.Time.GetTimestamp();
                Assert.Equal((200, "answered"), await http.GetAsync("/"));
                Assert.InRange(world.Driver.Scheduler.Time.GetElapsedTime(start), TimeSpan.Zero, 2 * HttpLimits.DisplacementTime);
                Assert.InRange(slow.Count(static each => each.IsCompleted), 1, 101);
            }
        );

    // One after the other: the queue of a simulated listener is short.
    private static async Task<List<Task<T>>> BeginAsync<T>(SimulatedWorld world, int count, Func<Task<T>> request)
    {
        List<Task<T>> requests = [];
        while (requests.Count < count)
        {
            requests.Add(request());
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
        }

        return requests;
    }

    private static void Run(Func<SimulatedWorld, HttpClientOfWorld, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            IListener listener = world.Driver.Transport.Listen(Host, 0);
            var server = new HttpServer(
                listener,
                (request, reply) => AnswerAsync(world, request, reply),
                world.Driver.Scheduler,
                NullLogger.Instance
            );
            server.Start();
            await scenario(world, new HttpClientOfWorld(world.Driver.Transport, Host, listener.Local.Port));
            await server.StopAsync();
        });
    }

    private static async Task AnswerAsync(SimulatedWorld world, HttpRequest request, HttpReply reply)
    {
        if (request.Path == "/hangs")
            await new TaskCompletionSource().Task;
        if (request.Path == "/slow")
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
        if (request.Path == "/slower")
            await world.Driver.Scheduler.Delay(5 * HttpLimits.DisplacementTime);
        await reply.SendAsync(200, "answered");
    }
}
