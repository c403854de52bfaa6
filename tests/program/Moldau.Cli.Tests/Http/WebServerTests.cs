using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Cli.Fixtures.Http;
using Moldau.Http;
using Moldau.Runtime;
using Moldau.Web;
using Moldau.Web.Serving;

namespace Moldau.Cli.Tests.Http;

/// <summary>Tests the limits of the server of the console and the registry. Its clock moves only when a test moves it.</summary>
public sealed class WebServerTests : IAsyncLifetime
{
    private const int BodyBytes = 200_000;
    private const string Head = " HTTP/1.1\r\nHost: localhost\r\n";

    private readonly FakeTimeProvider time = new();
    private readonly Channel<string> events = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<RawHttp> clients = [];
    private readonly MemoryBudget memory = new();
    private WebServer server = null!;
    private int port;
    private int held;
    private int excess;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync()
    {
        var address = new WebAddress(WebAddress.Listen("127.0.0.1", 0)) { Memory = memory };
        port = address.Listener.Local.Port;
        server = new WebServer(
            address,
            new WebSite("test", ["GET", "POST"], TimeSpan.FromHours(1), AnswerAsync),
            time,
            NullLogger.Instance
        );
        server.Start();
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        released.TrySetResult();
        await server.StopAsync();
        clients.ForEach(static client => client.Dispose());
    }

    [Fact]
    public async Task More_clients_than_connections_are_all_served()
    {
        for (int i = 0; i < WebLimits.Connections + 100; i++)
        {
            await SendAsync($"GET /held{Head}\r\n");
            if (i < WebLimits.Connections)
                Assert.Equal("held", await events.Reader.ReadAsync(Cancellation));
        }

        time.Advance(TimeSpan.FromMinutes(1));
        released.SetResult();
        foreach (RawHttp client in clients)
        {
            Assert.Equal(200, (await client.ReadAsync()).Status);
            client.Dispose();
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("GET / HT")]
    [InlineData($"GET /{Head}\r\n")]
    [InlineData($"POST /{Head}Content-Length: 100000\r\n\r\n{{")]
    public async Task Idle_and_slow_clients_give_way_and_one_that_is_answered_does_not(string sent)
    {
        RawHttp first = await SendAsync($"GET /held{Head}\r\n");
        await events.Reader.ReadAsync(Cancellation);
        for (int i = 0; i < WebLimits.Connections + 10; i++)
            await SendAsync(sent);
        await AssertServedAsync();
        released.SetResult();
        Assert.Equal(200, (await first.ReadAsync()).Status);
    }

    [Fact]
    public async Task A_stranger_who_does_not_read_gives_way_and_the_download_of_a_user_does_not()
    {
        await (await SendAsync($"GET /endless?user{Head}\r\n")).ReadAsync();
        await SendAsync($"GET /endless?stranger{Head}\r\n");
        for (int i = 2; i < WebLimits.Connections; i++)
        {
            await SendAsync($"GET /held{Head}\r\n");
            await events.Reader.ReadAsync(Cancellation);
        }

        await AssertServedAsync();
        Assert.Equal("stranger has gone", await events.Reader.ReadAsync(Cancellation));
    }

    [Fact]
    public async Task Bodies_that_are_not_small_wait_for_a_place_in_memory()
    {
        Task<RawHttp>[] uploads =
        [
            .. Enumerable
                .Range(0, 3 * WebLimits.MediumBodies)
                .Select(_ => RawHttp.SendAsync(port, $"POST /held{Head}Content-Length: {BodyBytes}\r\n\r\n{new string('x', BodyBytes)}")),
        ];
        for (int i = 0; i < WebLimits.MediumBodies; i++)
            await events.Reader.ReadAsync(Cancellation);
        Assert.Equal("2", (await (await SendAsync($"POST /{Head}Content-Length: 2\r\n\r\n{{}}")).ReadAsync()).Body);
        released.SetResult();
        RawHttp[] all = await Task.WhenAll(uploads);
        clients.AddRange(all);
        foreach (RawHttp upload in all)
            Assert.Equal($"{BodyBytes}", (await upload.ReadAsync()).Body);
        Assert.Equal(0, excess);
    }

    [Fact]
    public async Task A_slow_upload_keeps_its_memory_until_another_request_waits_for_it()
    {
        const string Upload = $"POST /{Head}Content-Length: 200000\r\n\r\n";
        using MemoryLease others = memory.Http.Take(memory.Http.Limit - (3 * BodyBytes));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        RawHttp slow = await SendAsync(Upload + new string('x', BodyBytes - 1));
        while (memory.Http.Used < memory.Http.Limit)
            await pace.WaitForNextTickAsync(Cancellation);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(memory.Http.Limit, memory.Http.Used);

        Task<RawHttp> fast = SendAsync(Upload + new string('x', BodyBytes));
        while (memory.Http.Shortages == 0)
            await pace.WaitForNextTickAsync(Cancellation);
        for (int i = 0; i < 1000 && memory.Http.Waiting > 0; i++, await pace.WaitForNextTickAsync(Cancellation))
            time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal($"{BodyBytes}", (await (await fast).ReadAsync()).Body);
        Assert.Equal(0, (await slow.ReadAsync()).Status);
    }

    [Fact]
    public async Task The_uploads_of_one_address_leave_half_of_the_places_and_of_the_memory_to_others()
    {
        var places = new BodyPlaces(new MemoryShare("http", 6 * BodyBytes));
        BodyPlaces.Sender greedy = places.Enter(IPAddress.Loopback),
            other = places.Enter(IPAddress.IPv6Loopback);
        for (int i = 0; i < WebLimits.MediumBodies; i++)
            await places.TakePlaceAsync(greedy, isLarge: false, Cancellation);
        await places.TakeMemoryAsync(greedy, BodyBytes, Cancellation);
        Assert.False(places.TakePlaceAsync(greedy, isLarge: false, Cancellation).AsTask().IsCompleted);
        Assert.False(places.TakeMemoryAsync(greedy, BodyBytes, Cancellation).AsTask().IsCompleted);
        Assert.True(places.TakePlaceAsync(other, isLarge: false, Cancellation).AsTask().IsCompleted);
        Assert.True(places.TakeMemoryAsync(other, BodyBytes, Cancellation).AsTask().IsCompleted);
    }

    [Theory]
    [InlineData(BodyBytes, 200)]
    [InlineData(BodyBytes + 1, 413)]
    public async Task Chunks_are_read_up_to_the_limit(int size, int expected)
    {
        RawHttp client = await SendAsync(
            $"POST /{Head}Transfer-Encoding: chunked\r\n\r\n1;a=b\r\nx\r\n{size - 1:x}\r\n{new string('x', size - 1)}\r\n0\r\n\r\n"
        );
        Assert.Equal(expected, (await client.ReadAsync()).Status);
    }

    [Fact]
    public async Task Damaged_chunks_are_refused() =>
        Assert.Equal(400, (await (await SendAsync($"POST /{Head}Transfer-Encoding: chunked\r\n\r\n3\r\nhello\r\n")).ReadAsync()).Status);

    [Fact]
    public async Task An_answer_that_takes_too_long_loses_its_connection()
    {
        RawHttp client = await SendAsync($"GET /held{Head}\r\n");
        await events.Reader.ReadAsync(Cancellation);
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(0, (await client.ReadAsync()).Status);
    }

    [Fact]
    public async Task A_response_in_parts_ends_when_its_client_has_gone()
    {
        RawHttp client = await SendAsync($"GET /endless?user{Head}\r\n");
        Assert.Contains("Transfer-Encoding: chunked", (await client.ReadAsync()).Head, StringComparison.Ordinal);
        client.Dispose();
        Assert.Equal("user has gone", await events.Reader.ReadAsync(Cancellation));
    }

    private async Task AssertServedAsync()
    {
        Task<(int Status, string, string)> answer = (await SendAsync($"POST /{Head}Content-Length: 2\r\n\r\n{{}}")).ReadAsync();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!answer.IsCompleted && await pace.WaitForNextTickAsync(Cancellation))
            time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(200, (await answer).Status);
    }

    private async Task<RawHttp> SendAsync(string text)
    {
        clients.Add(await RawHttp.SendAsync(port, text));
        return clients[^1];
    }

    private async Task AnswerAsync(HttpRequest request, RequestBody body, HttpReply reply)
    {
        try
        {
            int length = (await body.ReadAsync(BodyBytes)).Length;
            if (request.Path == "/held")
                await HoldAsync(hasBody: length > 0);
            await (request.Path == "/endless" ? SendEndlessAsync(reply, request.Query) : reply.SendAsync(200, $"{length}"));
        }
        catch (PageException e)
        {
            await reply.SendAsync(e.Status, e.Message);
        }
    }

    private async Task HoldAsync(bool hasBody)
    {
        if (Interlocked.Increment(ref held) > WebLimits.MediumBodies && hasBody)
            Interlocked.Increment(ref excess);
        events.Writer.TryWrite("held");
        await released.Task;
        Interlocked.Decrement(ref held);
    }

    private async Task SendEndlessAsync(HttpReply reply, string reader)
    {
        reply.IsForUser = reader == "user";
        try
        {
            await reply.BeginAsync("text/plain");
            while (true)
                await reply.SendPartAsync(new byte[100_000]);
        }
        catch (IOException)
        {
            events.Writer.TryWrite($"{reader} has gone");
        }
    }
}
