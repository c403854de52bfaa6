using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Requests;

internal static class ResponseEncoder
{
    /// <summary>Appends the response of a request, with its size and header.</summary>
    public static void Encode(RequestContext context, WireWriter writer)
    {
        if (context.IsRawToken)
        {
            byte[] token = ((SaslAuthenticateResponse)context.ResponseMessage).AuthBytes;
            writer.WriteInt32(token.Length);
            writer.WriteRaw(token);
            return;
        }

        MessageFrame.WriteResponse(writer, context.ResponseMessage, context.Version, context.CorrelationId);
    }
}
