using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Connections;

/// <summary>Handles the response to a request with <c>acks=0</c>. Apache Kafka sends none, but Azure Event Hubs does.</summary>
internal static class UnaskedResponse
{
    /// <summary>Receives the response and drops it.</summary>
    /// <param name="receiver">The receiver, which has received the size.</param>
    /// <param name="size">The size of the frame.</param>
    /// <param name="posted">A request of the same API and version.</param>
    /// <exception cref="IOException">
    /// The records were refused. Apache Kafka closes the connection then, so that the producer looks up the leaders again.
    /// </exception>
    public static async ValueTask ReceiveAsync(FrameReceiver receiver, int size, PendingRequest posted)
    {
        byte[] buffer = FrameReceiver.Rent(size, isKept: false);
        try
        {
            await receiver.ReceiveAsync(buffer.AsMemory(0, size));
            if (posted.Api == ApiKey.Produce && FirstError(buffer.AsMemory(0, size), posted.Version) is not ErrorCode.None and var error)
                throw new IOException($"the broker has refused records that were sent with acks=0: {error}");
        }
        finally
        {
            FrameReceiver.Return(buffer, isKept: false);
        }
    }

    private static ErrorCode FirstError(ReadOnlyMemory<byte> frame, short version)
    {
        var reader = new WireReader(frame);
        MessageFrame.ReadResponseHeader(ref reader, ApiKey.Produce, version);
        var response = new ProduceResponse();
        response.Read(ref reader, version);
        return response
            .Responses.SelectMany(static topic => topic.PartitionResponses)
            .Select(static partition => (ErrorCode)partition.ErrorCode)
            .FirstOrDefault(static error => error != ErrorCode.None);
    }
}
