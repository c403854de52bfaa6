namespace Moldau.Broker.Sharing;

/// <summary>Specifies how a share session has ended.</summary>
internal enum SessionEnd
{
    /// <summary>A request has ended it. The member has acknowledged the records that it has begun.</summary>
    Closed,

    /// <summary>Its connection is gone.</summary>
    Lost,
}
