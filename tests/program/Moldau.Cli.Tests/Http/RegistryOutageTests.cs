using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Security;
using Moldau.Processes;
using Moldau.Security;
using Moldau.Testing;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Cli.Tests.Http;

/// <summary>Tests who reads schemas while no broker checks logins and permissions. The topic is in another cluster, which stays.</summary>
public sealed class RegistryOutageTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-outage-").FullName;
    private readonly LeapingClock time = new();
    private readonly HttpClient client = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("category", "full")]
    public async Task Only_confirmed_logins_and_permissions_read_by_id_and_only_for_half_an_hour()
    {
        await using TestKafka storage = await TestKafka.StartAsync();
        await using NodeProcess node = await StartNodeAsync();
        await using var registry = new RegistryServer(
            new WebAddress(WebAddress.Listen("127.0.0.1", 0)) { Logins = new WebLogins() },
            ClientOptions.For(storage.BootstrapServers),
            time,
            NullLogger.Instance,
            ClientOptions.For(node.Setup.Settings["advertised.listeners"].Split(',')[0].Split("://")[1]) with
            {
                OperationTimeout = TimeSpan.FromSeconds(8),
                Security = new ClientSecurity
                {
                    Protocol = SecurityProtocol.SaslPlaintext,
                    Sasl = new SaslOptions { Mechanism = "PLAIN" },
                },
            }
        );
        client.BaseAddress = new Uri(registry.Url);
        string id = $"/schemas/ids/{await RegisterAsync("orders-value", "string")}",
            other = $"/schemas/ids/{await RegisterAsync("payroll-value", "int")}";
        Assert.Equal("200 403 403", await GetAsync(("alice:a", id), ("alice:a", other), ("eve:e", id)));
        // Nobody has asked whether Alice may see this further subject of her schema.
        await RegisterAsync("refunds-value", "string");
        // The permissions outlast a new check of the password.
        time.Leap(TimeSpan.FromMinutes(6));
        Assert.Equal("200", await GetAsync(("alice:a", "/schemas/types")));

        await node.KillAsync();
        time.Leap(TimeSpan.FromMinutes(1));
        Assert.Equal("200", await GetInOutageAsync(("alice:a", id)));
        time.Leap(TimeSpan.FromMinutes(10));
        Assert.Equal(
            "200 200 200",
            await GetInOutageAsync(("alice:a", id), ("alice:a", "/subjects/orders-value/versions/1"), ("alice:a", $"{id}/schema"))
        );
        Assert.Equal(
            "500 500 500 500 500 500",
            await GetInOutageAsync(
                ("alice:a", other),
                ("alice:a", "/subjects"),
                ("alice:a", $"{id}/subjects"),
                ("alice:guessed", id),
                ("eve:e", id),
                ("bob:b", id)
            )
        );
        time.Leap(TimeSpan.FromMinutes(14));
        Assert.Equal("500", await GetInOutageAsync(("alice:a", id)));
    }

    public void Dispose()
    {
        client.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    private async Task<NodeProcess> StartNodeAsync()
    {
        NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            LoginListener.NodeWith(
                Path.Combine(folder, "node"),
                FreePorts.NextPair(),
                "PLAIN",
                "plain.PlainLoginModule required user_admin=\"x\" user_alice=\"a\" user_bob=\"b\" user_eve=\"e\""
            ),
            Cancellation
        );
        await using KafkaClient admin = KafkaClient.Create(node.Setup.Bootstrap);
        await admin.Admin.Acls.CreateAsync([
            new AclEntry(ResourceType.Topic, "orders", "User:alice", AclOperation.Read),
            new AclEntry(ResourceType.Topic, "orders", "User:bob", AclOperation.Read),
        ]);
        return node;
    }

    private async Task<int> RegisterAsync(string subject, string type)
    {
        (HttpStatusCode status, string answer) = await SendAsync(
            "admin:x",
            $"/subjects/{subject}/versions",
            $$"""{"schema":"\"{{type}}\""}"""
        );
        Assert.True(status == HttpStatusCode.OK, answer);
        return JsonElement.Parse(answer).GetProperty("id").GetInt32();
    }

    private async Task<string> GetAsync(params (string Login, string Path)[] requests) =>
        string.Join(' ', await Task.WhenAll(requests.Select(async each => (int)(await SendAsync(each.Login, each.Path)).Status)));

    // Time for two operations on the dead node, and less than a request to the cluster with the topic may take.
    private Task<string> GetInOutageAsync(params (string Login, string Path)[] requests) =>
        time.HurryAsync(GetAsync(requests), most: TimeSpan.FromSeconds(20));

    private async Task<(HttpStatusCode Status, string Answer)> SendAsync(string login, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path)
        {
            Headers = { Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login))) },
            Content = body is null ? null : new StringContent(body),
        };
        using HttpResponseMessage answer = await client.SendAsync(request, Cancellation);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
    }

    /// <summary>A clock in which ages can grow at once. Timers are not affected by that.</summary>
    private sealed class LeapingClock : HurriedClock
    {
        private long ahead;

        public void Leap(TimeSpan by) => Interlocked.Add(ref ahead, (long)(by.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref ahead);
    }
}
