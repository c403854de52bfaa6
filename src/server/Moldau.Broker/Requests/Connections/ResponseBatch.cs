using Moldau.Broker.Metrics;
using Moldau.Protocol;

namespace Moldau.Broker.Requests.Connections;

/// <summary>The responses that leave in one send. Used by the send loop of one connection.</summary>
internal sealed class ResponseBatch(RequestMetrics metrics, IResponseOwner owner)
{
    /// <summary>Bytes of records in one send, after which no further response is added. A single response may exceed the limit.</summary>
    private const int BytesPerSend = 256 * 1024;

    private readonly List<RequestContext> contexts = [];
    private long regionBytes,
        sendBegun;

    /// <summary>Gets the number of requests that are answered, or that end without an answer.</summary>
    public int Count => contexts.Count;

    /// <summary>Gets whether the connection is to be closed after this batch.</summary>
    public bool EndsConnection { get; private set; }

    /// <summary>Gets the memory that was reserved for the last of the responses that has some.</summary>
    public Transfer? Reserved { get; private set; }

    /// <summary>Gets whether no further response is to be added.</summary>
    public bool IsFull => EndsConnection || contexts.Count >= Limits.ResponsesPerSend || regionBytes >= BytesPerSend;

    public void Add(RequestContext context)
    {
        contexts.Add(context);
        Reserved = context.Reserved ?? Reserved;
        regionBytes += context.ResponseBytesHint;
        EndsConnection = context.ClosesConnection || context.IsLastAnswer;
    }

    /// <summary>Encodes the responses, in order.</summary>
    public void Encode(WireWriter writer)
    {
        sendBegun = metrics.BeginSend();
        for (int i = 0; i < contexts.Count; i++)
        {
            RequestContext context = contexts[i];
            if (context.SendsNoAnswer || context.ClosesConnection)
                continue;
            try
            {
                long begin = writer.Length;
                ResponseEncoder.Encode(context, writer);
                context.ResponseBytes = writer.Length - begin - context.ResponseBytesHint;
            }
            catch (Exception e) when (e is not InvariantViolationException)
            {
                owner.RequestFailed(context, e);
                // Without an answer the connection is closed: the others are encoded all the same, because the writer is what releases
                // their file regions.
                if (context.SendsNoAnswer)
                    continue;
                writer.Reset();
                i = -1;
            }
        }
    }

    /// <summary>Releases the file regions in the writer and the contexts, once the responses were sent or dropped.</summary>
    public void Release(WireWriter writer)
    {
        for (int i = 0; i < writer.Segments.Count; i++)
            writer.Segments[i].Region?.File.Release();
        writer.Reset();
        foreach (RequestContext context in contexts)
        {
            metrics.Sent(context, sendBegun);
            context.Release();
        }
    }

    /// <summary>Begins the next batch.</summary>
    public void Clear()
    {
        contexts.Clear();
        regionBytes = 0;
        Reserved = null;
        EndsConnection = false;
    }
}
