using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Moldau.Registry;

namespace Moldau.Client.Schemas.Tests;

/// <summary>A registry with Moldau's core on a free port of this machine.</summary>
internal sealed class RegistryServer : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly SchemaRegistry registry = new(new RegistryOptions());

    public RegistryServer()
    {
        Address = $"http://127.0.0.1:{FreePort()}";
        listener.Prefixes.Add(Address + "/");
        listener.Start();
        _ = ServeAsync();
    }

    public string Address { get; }

    /// <summary>Gets the requests, such as <c>GET /subjects</c>.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Gets the Authorization headers of the requests.</summary>
    public ConcurrentQueue<string?> Logins { get; } = new();

    /// <summary>Gets the statuses with which the next requests fail; 0 lets one pass.</summary>
    public ConcurrentQueue<int> Failures { get; } = new();

    /// <summary>Returns a port on which nobody listens.</summary>
    public static int FreePort()
    {
        using TcpListener probe = new(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    /// <summary>Sends a request to the registry itself.</summary>
    public string Send(string method, string target, string body = "")
    {
        lock (registry)
        {
            RegistryResult result = registry.Handle(new RegistryRequest(method, target, body));
            foreach (RegistryRecord record in result.Records)
                registry.Replay(record);
            return result.Response.Body;
        }
    }

    public void Dispose() => listener.Close();

    private async Task ServeAsync()
    {
        try
        {
            while (true)
                await AnswerAsync(await listener.GetContextAsync());
        }
        catch (Exception error) when (error is HttpListenerException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }

    private async Task AnswerAsync(HttpListenerContext context)
    {
        using StreamReader reader = new(context.Request.InputStream, Encoding.UTF8);
        string body = await reader.ReadToEndAsync();
        string method = context.Request.HttpMethod;
        string target = context.Request.RawUrl!;
        Requests.Enqueue($"{method} {target}");
        Logins.Enqueue(context.Request.Headers["Authorization"]);
        RegistryResponse response;
        if (Failures.TryDequeue(out int status) && status != 0)
            response = new RegistryResponse(status, """{"error_code":50001,"message":"Error in the backend"}""");
        else
        {
            lock (registry)
            {
                RegistryResult result = registry.Handle(new RegistryRequest(method, target, body));
                foreach (RegistryRecord record in result.Records)
                    registry.Replay(record);
                response = result.Response;
            }
        }

        context.Response.StatusCode = response.Status;
        context.Response.ContentType = "application/vnd.schemaregistry.v1+json";
        context.Response.Close(Encoding.UTF8.GetBytes(response.Body), willBlock: false);
    }
}
