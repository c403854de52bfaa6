using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Moldau.Load.Compare.Wire;

/// <summary>
/// One non-blocking connection of a <see cref="ReplayLoop"/>, whose thread alone touches it. What it sends stands in <see cref="Output"/>
/// already and is only patched; what it receives is looked at where it lies. Nothing is allocated per request.
/// </summary>
internal abstract class ReplayConnection : IDisposable
{
    private readonly ICarrier carrier;
    private readonly byte[] input;
    private int inputEnd;
    private int sent;

    protected ReplayConnection(IPEndPoint endPoint, byte[] output, int answerBytesMax)
    {
        Output = output;
        input = new byte[answerBytesMax];
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(endPoint);
        carrier = endPoint is TlsEndPoint ? new TlsCarrier(socket) : new PlainCarrier(socket);
    }

    public int SocketNumber => carrier.SocketNumber;

    /// <summary>Whether bytes wait until the socket takes more.</summary>
    public bool IsSending => sent < OutputEnd;

    /// <summary>Whether everything was sent and answered.</summary>
    public abstract bool IsDone { get; }

    /// <summary>When the next request is due, as a timestamp of the stopwatch; <see cref="long.MaxValue"/>: answers alone decide.</summary>
    public virtual long NextDue => long.MaxValue;

    /// <summary>Whether requests have a time at which they are meant to be sent.</summary>
    public virtual bool IsTimed => false;

    protected byte[] Output { get; }

    /// <summary>How many bytes of <see cref="Output"/> are to be sent.</summary>
    protected int OutputEnd { get; set; }

    /// <summary>Sends what may be sent now.</summary>
    public void Pump(long now)
    {
        while (true)
        {
            if (!IsSending)
            {
                (sent, OutputEnd) = (0, 0);
                Prepare(now);
                if (!IsSending)
                    return;
            }

            int count = carrier.Send(Output.AsSpan(sent, OutputEnd - sent));
            if (count == 0)
                return;
            sent += count;
        }
    }

    /// <summary>Reads what is there, and gives on whole answers.</summary>
    public void Receive(long now)
    {
        while (TryReceive(now)) { }
    }

    public void Dispose() => carrier.Dispose();

    /// <summary>Puts requests into <see cref="Output"/> from its beginning, if any may be sent.</summary>
    protected abstract void Prepare(long now);

    /// <summary>One answer, without its size.</summary>
    protected abstract void Take(ReadOnlySpan<byte> answer, long now);

    // False when nothing is left.
    private bool TryReceive(long now)
    {
        int room = input.Length - inputEnd;
        int count = carrier.Receive(input.AsSpan(inputEnd));
        if (count == 0)
            return false;
        inputEnd += count;
        int at = 0;
        while (inputEnd - at >= sizeof(int))
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(input.AsSpan(at));
            if (length < sizeof(int) || length > input.Length - sizeof(int))
                throw new ReplayException($"an answer of {length} bytes");
            if (inputEnd - at - sizeof(int) < length)
                break;
            Take(input.AsSpan(at + sizeof(int), length), now);
            at += sizeof(int) + length;
        }

        if (at > 0)
        {
            input.AsSpan(at, inputEnd - at).CopyTo(input);
            inputEnd -= at;
        }

        return count == room;
    }
}
