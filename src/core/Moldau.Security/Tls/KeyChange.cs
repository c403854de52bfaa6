using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>
/// Checks whether the certificate of a running server may be replaced by another one. A certificate that belongs to another server is
/// usually a mistake.
/// </summary>
public static class KeyChange
{
    /// <summary>
    /// Returns why a certificate that is valid must not be replaced, because the new one is not; null if it may be. The reason does not
    /// change with the time, so that it is reported once.
    /// </summary>
    /// <param name="before">The certificate in use.</param>
    /// <param name="after">The new certificate.</param>
    /// <param name="now">The time.</param>
    public static string? Objection(X509Certificate2 before, X509Certificate2 after, DateTimeOffset now) =>
        CertificateTrust.Outdated(before, now) is null && CertificateTrust.Outdated(after, now) is { } problem
            ? $"the new certificate {problem}"
            : null;

    /// <summary>Returns why the certificate must not be replaced; null if it may be.</summary>
    /// <param name="before">The certificate in use.</param>
    /// <param name="after">The new certificate.</param>
    /// <param name="allowsNames">Whether the distinguished name may change (<c>ssl.allow.dn.changes</c>).</param>
    /// <param name="allowsHosts">Whether host names may be missing (<c>ssl.allow.san.changes</c>).</param>
    public static string? Objection(X509Certificate2 before, X509Certificate2 after, bool allowsNames, bool allowsHosts)
    {
        string oldName = DistinguishedName.ToText(before.SubjectName),
            newName = DistinguishedName.ToText(after.SubjectName);
        if (!allowsNames && !string.Equals(oldName, newName, StringComparison.OrdinalIgnoreCase))
            return $"the new certificate is for {newName}, the old one for {oldName}; to allow that, set ssl.allow.dn.changes=true";
        string[] missing = allowsHosts
            ? []
            : [.. CertificateNames.Of(before).Except(CertificateNames.Of(after), StringComparer.OrdinalIgnoreCase)];
        return missing.Length == 0
            ? null
            : $"the new certificate is not valid for {string.Join(", ", missing)}, as the old one is; to allow that, set ssl.allow.san.changes=true";
    }
}
