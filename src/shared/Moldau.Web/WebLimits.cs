namespace Moldau.Web;

/// <summary>Limits of the web server, which protect it from strangers. Each server has them for itself.</summary>
internal static class WebLimits
{
    /// <summary>Maximum number of connections. Further ones wait, or displace idle ones.</summary>
    public const int Connections = 1024;

    /// <summary>
    /// Maximum size of the request line, and of the headers. The address of older records names an offset for each partition.
    /// </summary>
    public const int HeadBytes = 64 * 1024;

    /// <summary>Size up to which a body needs no place among the larger ones. No more is read of a sender who has not logged in.</summary>
    public const int SmallBodyBytes = 64 * 1024;

    /// <summary>Maximum size of a medium body, and how many one address has in memory at a time. All have twice that.</summary>
    public const int MediumBodyBytes = 4 * 1024 * 1024,
        MediumBodies = 16;

    /// <summary>Number of still larger bodies that one address has in memory at a time. All have twice that.</summary>
    public const int LargeBodies = 2;

    /// <summary>Lowest average rate of a body, from ten seconds after its beginning.</summary>
    public const int BodyBytesPerSecondMin = 4 * 1024;

    /// <summary>Maximum number of logins that are kept. Each has a client.</summary>
    public const int Logins = 200;

    /// <summary>Maximum number of logins that are checked at the same time. Even a wrong password costs processor time.</summary>
    public const int LoginAttempts = 8;
}
