using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>Adds the missing permission to the responses of requests that are refused as a whole, where they have a field for it.</summary>
internal static class RefusalMessage
{
    public static void AddTo(IResponse response, ErrorCode error)
    {
        string? message = AccessErrors.MessageOf(error, response.Key);
        switch (response)
        {
            case DescribeAclsResponse acls:
                acls.ErrorMessage = message;
                break;
            case DescribeClientQuotasResponse quotas:
                quotas.ErrorMessage = message;
                break;
            case DescribeUserScramCredentialsResponse users:
                users.ErrorMessage = message;
                break;
            case DescribeQuorumResponse quorum:
                quorum.ErrorMessage = message;
                break;
            case AddRaftVoterResponse added:
                added.ErrorMessage = message;
                break;
            case RemoveRaftVoterResponse removed:
                removed.ErrorMessage = message;
                break;
        }
    }
}
