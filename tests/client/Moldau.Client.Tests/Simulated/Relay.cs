using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Simulated;

/// <summary>
/// Forwards requests to a node and responses to the client, and counts the requests. A test can replace or withhold responses.
/// </summary>
internal sealed class Relay(SimulatedProcess process, string host, int port)
{
    private readonly Dictionary<ApiKey, int> seen = [];
    private readonly Dictionary<ApiKey, short> versions = [];

    /// <summary>Gets or sets the response to an API instead of that of the node; null to forward the request.</summary>
    public Func<ApiKey, IResponse?> Answer { get; set; } = static _ => null;

    /// <summary>Gets or sets whether responses to an API are withheld, together with all later responses on the same connection.</summary>
    public Func<ApiKey, bool> IsSilent { get; set; } = static _ => false;

    /// <summary>Gets or sets what changes the bytes of a response on their way to the client.</summary>
    public Action<ApiKey, byte[]> Damage { get; set; } = static (_, _) => { };

    /// <summary>Returns the number of requests of an API.</summary>
    public int Seen(ApiKey api) => seen.GetValueOrDefault(api);

    /// <summary>Returns the version of the last request of an API.</summary>
    public short LastVersion(ApiKey api) => versions[api];

    public void Start(int listenAt)
    {
        IListener listener = process.Transport.Listen(process.Host.Name, listenAt);
        _ = process.Scheduler.Start("relay", async () =>
        {
            while (await listener.AcceptAsync(CancellationToken.None) is { } client)
                _ = process.Scheduler.Start("relayed", () => ServeAsync(client));
        });
    }

    private async Task ServeAsync(IConnection client)
    {
        try
        {
            await using IConnection node = await process.Transport.ConnectAsync(host, port, CancellationToken.None);
            // Responses have the order of the requests: each one waits for the one before.
            Task last = Task.CompletedTask;
            while (await ReceiveAsync(client) is { } request)
            {
                MessageFrame.TryPeek(request.AsSpan(MessageFrame.SizeBytes), out ApiKey api, out short version, out int id);
                seen[api] = Seen(api) + 1;
                versions[api] = version;
                IResponse? answer = Answer(api);
                if (answer is null)
                    await SendAsync(node, request);
                Task before = last;
                last = process.Scheduler.Start("answer", () => AnswerAsync(before, client, node, answer, api, version, id));
            }

            node.Abort();
        }
        catch (IOException)
        {
            // One side has closed its connection: close the other one too.
        }

        client.Abort();
    }

    private async Task AnswerAsync(Task before, IConnection client, IConnection node, IResponse? answer, ApiKey api, short version, int id)
    {
        await before;
        while (IsSilent(api))
            await process.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        try
        {
            if (answer is null)
            {
                if (await ReceiveAsync(node) is not { } frame)
                {
                    client.Abort();
                    return;
                }

                Damage(api, frame);
                await SendAsync(client, frame);
                return;
            }

            using var writer = new WireWriter();
            MessageFrame.WriteResponse(writer, answer, version, id);
            await SendAsync(client, writer.ToArray());
        }
        catch (IOException)
        {
            client.Abort();
        }
    }

    private static async Task<byte[]?> ReceiveAsync(IConnection from)
    {
        byte[] size = new byte[MessageFrame.SizeBytes];
        if (!await FillAsync(from, size))
            return null;
        byte[] frame = new byte[MessageFrame.SizeBytes + BinaryPrimitives.ReadInt32BigEndian(size)];
        size.CopyTo(frame, 0);
        return await FillAsync(from, frame.AsMemory(MessageFrame.SizeBytes)) ? frame : null;
    }

    private static async Task<bool> FillAsync(IConnection from, Memory<byte> target)
    {
        while (target.Length > 0)
        {
            int count = await from.ReceiveAsync(target, CancellationToken.None);
            if (count == 0)
                return false;
            target = target[count..];
        }

        return true;
    }

    private static ValueTask SendAsync(IConnection to, byte[] frame) => to.SendAsync([new WireSegment(frame)], CancellationToken.None);
}
