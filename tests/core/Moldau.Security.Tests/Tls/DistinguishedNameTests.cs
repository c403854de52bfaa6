using System.Security.Cryptography.X509Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

public sealed class DistinguishedNameTests
{
    // openssl req -x509 with a name of two attributes, special characters, and types that RFC 2253 does not name.
    private static readonly byte[] Certificate = Convert.FromBase64String(
        "MIICrjCCAlOgAwIBAgIUbJzxMzdTiRQUnzSMxYcI85lFne8wCgYIKoZIzj0EAwIwgaoxCzAJBgNVBAYTAkNIMQswCQYDVQQIDAJaSDELMAkGA1UEDAwCRHIxFzAVBgoJkiaJk/IsZAEZFgdleGFtcG"
            + "xlMRQwEgYJKoZIhvcNAQkBFgVhQGIuYzEWMBQGA1UECgwNWsO8cmljaCAieCIgXDEUMBIGA1UECwwLICNhPWI7YzxkPiAxJDAPBgoJkiaJk/IsZAEBDAE3MBEGA1UEAwwKVGthYywgQWRhbTAgFw0y"
            + "NjEyMjEwMTI3MzNaGA8yMTI2MTEyNzAxMjczM1owgaoxCzAJBgNVBAYTAkNIMQswCQYDVQQIDAJaSDELMAkGA1UEDAwCRHIxFzAVBgoJkiaJk/IsZAEZFgdleGFtcGxlMRQwEgYJKoZIhvcNAQkBFg"
            + "VhQGIuYzEWMBQGA1UECgwNWsO8cmljaCAieCIgXDEUMBIGA1UECwwLICNhPWI7YzxkPiAxJDAPBgoJkiaJk/IsZAEBDAE3MBEGA1UEAwwKVGthYywgQWRhbTBZMBMGByqGSM49AgEGCCqGSM49AwEH"
            + "A0IABFG7ucMcJyocKh8stKkAwqAvFYbAfcXc1SgRmxGOX8MAY8K3FJArjiGFq1bTWjhDJyJGkNWt8zmk8nFoPt6pn4ujUzBRMB0GA1UdDgQWBBSJ/3hIzmu0s/HGCh3OSTYVl2k6KzAfBgNVHSMEGD"
            + "AWgBSJ/3hIzmu0s/HGCh3OSTYVl2k6KzAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0kAMEYCIQDJY/fcEcBBc0vNUrC8rjMLRk6pfmHBxSC9fCmbbvEaeQIhANBXaEN8szeZaO8HRGVY218Y"
            + "M2zhIxNsRnhpJfjlv/kN"
    );

    [Fact]
    public void A_name_is_written_as_Java_writes_it()
    {
        using X509Certificate2 certificate = X509CertificateLoader.LoadCertificate(Certificate);
        // The output of X500Principal.getName().
        const string java =
            """UID=7+CN=Tkac\, Adam,OU=\ \#a\=b\;c\<d\>\ ,O=Zürich \"x\" \\,1.2.840.113549.1.9.1=#16056140622e63,DC=example,2.5.4.12=#0c024472,ST=ZH,C=CH""";
        Assert.Equal(java, DistinguishedName.ToText(certificate.SubjectName));
    }

    // The common name as type, length and content; the expected names are the output of X500Principal.getName().
    [Theory]
    [InlineData("13067465616D5F61", "CN=team_a")]
    [InlineData("130361FC62", "CN=aüb")]
    [InlineData("160361FC62", "CN=aüb")]
    [InlineData("140361FC62", "CN=aüb")]
    [InlineData("1B026162", "CN=ab")]
    [InlineData("0C0361FC62", "CN=a\ufffdb")]
    [InlineData("1E0400610062", "CN=ab")]
    [InlineData("1C0400000061", "CN=#1c0400000061")]
    [InlineData("12023132", "CN=#12023132")]
    public void Characters_that_a_type_does_not_allow_are_read_as_Java_reads_them(string value, string expected)
    {
        byte[] encoded = Convert.FromHexString(value);
        byte[] name =
        [
            0x30,
            (byte)(encoded.Length + 9),
            0x31,
            (byte)(encoded.Length + 7),
            0x30,
            (byte)(encoded.Length + 5),
            6,
            3,
            0x55,
            4,
            3,
            .. encoded,
        ];
        Assert.Equal(expected, DistinguishedName.ToText(new X500DistinguishedName(name)));
    }
}
