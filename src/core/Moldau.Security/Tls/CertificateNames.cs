using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>Finds the hosts that a certificate is valid for.</summary>
internal static class CertificateNames
{
    /// <summary>Returns the host names and addresses among the subject alternative names.</summary>
    public static IReadOnlyList<string> Of(X509Certificate2 certificate)
    {
        List<string> names = [];
        foreach (X509SubjectAlternativeNameExtension extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
        {
            names.AddRange(extension.EnumerateDnsNames());
            names.AddRange(extension.EnumerateIPAddresses().Select(static address => address.ToString()));
        }

        return names;
    }
}
