namespace Moldau.Client.Sharing;

/// <summary>Defines how a share consumer answers for a record that it has received. The values are those of the protocol.</summary>
public enum Acknowledgement : sbyte
{
    /// <summary>The record was handled.</summary>
    Accept = 1,

    /// <summary>The record was not handled. It is delivered again, unless it has reached the delivery limit of the group.</summary>
    Release = 2,

    /// <summary>The record cannot be handled. It is not delivered again.</summary>
    Reject = 3,

    /// <summary>
    /// The record is still being handled, and its lock begins again. The consumer renews locks by itself, so that this is needed only for a
    /// record that takes longer than <see cref="ShareConsumerOptions.PollIntervalMax"/>, or that is kept beyond the next poll without
    /// <see cref="ShareConsumerOptions.RenewAcrossPolls"/>.
    /// </summary>
    Renew = 4,
}
