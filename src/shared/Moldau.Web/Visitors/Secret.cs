using Moldau.Runtime;

namespace Moldau.Web.Visitors;

/// <summary>Creates the secrets in cookies and forms.</summary>
internal static class Secret
{
    private const int Bytes = 32;

    /// <summary>Returns a text that nobody can guess.</summary>
    public static string New(IScheduler scheduler)
    {
        byte[] secret = new byte[Bytes];
        scheduler.FillRandom(secret);
        return Convert.ToHexStringLower(secret);
    }
}
