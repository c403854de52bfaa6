using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Creates responses with an error.</summary>
internal static class Refusals
{
    public static OffsetCommitResponse Commit(ErrorCode error)
    {
        var response = new OffsetCommitResponse();
        response.Topics.Add().Partitions.Add().ErrorCode = (short)error;
        return response;
    }
}
