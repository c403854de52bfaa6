namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents the request of a member of a streams group that the whole application shuts down. Not durable.</summary>
/// <remarks>
/// The request lasts until all members have stopped. Static members stay in the group when they stop, and one that returns has been restarted
/// already: otherwise each restart would be shut down again, and keep the request alive.
/// </remarks>
internal sealed class ShutdownRequest
{
    private readonly HashSet<string> restarted = new(StringComparer.Ordinal);
    private string? requester;

    /// <summary>Returns the member that has asked for the shutdown; null if a member does not have to shut down.</summary>
    public string? RequesterFor(string memberId) => restarted.Contains(memberId) ? null : requester;

    /// <summary>Called when a member asks for a shutdown.</summary>
    public void Ask(string memberId)
    {
        if (RequesterFor(memberId) is not null)
            return;
        requester = memberId;
        restarted.Clear();
    }

    /// <summary>Called before a member joins. Forgets a request that all members have followed.</summary>
    /// <param name="group">The group without the member.</param>
    /// <param name="memberId">The id that the member will have.</param>
    /// <param name="instanceId">Its instance id, if it is a static one.</param>
    public void Joining(StreamsGroup group, string memberId, string? instanceId)
    {
        if (requester is null)
            return;
        restarted.RemoveWhere(id => !group.HasMember(id));
        if (group.Members().All(member => member.IsAway || restarted.Contains(member.Id)))
        {
            requester = null;
            restarted.Clear();
        }
        else if (instanceId is not null && group.FindStatic(instanceId) is { IsAway: true })
            restarted.Add(memberId);
    }
}
