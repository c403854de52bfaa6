namespace Moldau.Simulation.Network;

/// <summary>The way from one host to another. While it is blocked, what would arrive waits, as senders would send it again.</summary>
/// <remarks>
/// The channel of a packet is the port of its connection's listener: positive on the way to the listener, negative on the way back.
/// </remarks>
internal sealed class Link(SimulatedWorld world, SimulatedHost from, SimulatedHost to)
{
    private readonly List<(int Channel, Action Arrive)> parked = [];
    private readonly HashSet<int> blockedChannels = [];
    private bool blocked;

    public SimulatedHost From => from;

    public SimulatedHost To => to;

    /// <summary>Added to what the weather says.</summary>
    public TimeSpan ExtraLatency { get; set; }

    /// <summary>Gets or sets whether new connections this way are refused.</summary>
    public bool Rejects { get; set; }

    /// <summary>Gets the ports to which new connections this way are refused.</summary>
    public HashSet<int> RejectedPorts { get; } = [];

    public bool Blocked
    {
        get => blocked;
        set
        {
            blocked = value;
            if (!blocked)
                Resend();
        }
    }

    /// <summary>Blocks the packets of one channel.</summary>
    public void Block(int channel) => blockedChannels.Add(channel);

    /// <summary>Ends the blocks of single channels.</summary>
    public void OpenChannels()
    {
        blockedChannels.Clear();
        if (!blocked)
            Resend();
    }

    /// <summary>Lets something arrive after the link's latency.</summary>
    public void Carry(int channel, int bytes, Action arrive)
    {
        TimeSpan latency = ReferenceEquals(from, to) ? TimeSpan.FromMicroseconds(20) : world.Weather.Latency() + ExtraLatency;
        world.After(latency + TimeSpan.FromMilliseconds((double)bytes / world.Weather.BytesPerMs), null, () =>
        {
            if (blocked || blockedChannels.Contains(channel))
                parked.Add((channel, arrive));
            else
                arrive();
        });
    }

    private void Resend()
    {
        (int, Action)[] waiting = [.. parked];
        parked.Clear();
        foreach ((int channel, Action arrive) in waiting)
            Carry(channel, 0, arrive);
    }
}
