using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups;

/// <summary>
/// Sends LeaveGroup, so that the coordinator reassigns the partitions at once. Static members do not leave, because they keep their
/// partitions over a restart.
/// </summary>
internal sealed class GroupLeave(GroupConnection connection, ConsumerOptions options)
{
    private const short FirstVersionOfSeveral = 3;

    public async Task RunAsync(string memberId, string reason, CancellationToken cancellation)
    {
        if (memberId.Length == 0 || options.GroupInstanceId is not null)
            return;
        try
        {
            await connection.SendAsync(
                version => Request(memberId, reason, version),
                ApiKey.LeaveGroup,
                short.MaxValue,
                static (LeaveGroupResponse response) => (ErrorCode)response.ErrorCode,
                null,
                cancellation
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The coordinator removes the member after the session timeout.
        }
    }

    private LeaveGroupRequest Request(string memberId, string reason, short version)
    {
        var request = new LeaveGroupRequest { GroupId = options.GroupId! };
        if (version < FirstVersionOfSeveral)
        {
            request.MemberId = memberId;
            return request;
        }

        LeaveGroupRequest.MemberIdentity member = request.Members.Add();
        member.MemberId = memberId;
        member.Reason = reason;
        return request;
    }
}
