namespace Moldau.Client.Groups;

/// <summary>Defines how a member has lost its partitions.</summary>
internal enum MembershipLoss
{
    /// <summary>The member has not lost its partitions.</summary>
    None,

    /// <summary>The coordinator has removed the member.</summary>
    Dropped,

    /// <summary>The member has left the group because its caller did not poll.</summary>
    Idle,
}
