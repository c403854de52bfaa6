using System.Security.Cryptography.X509Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

public sealed class JavaKeyStoreTests
{
    // keytool -genkeypair -alias kafka -keyalg EC -storetype JKS -storepass changeit -keypass keypass1 -dname CN=jks,OU=Test, and a trusted
    // certificate.
    private static readonly byte[] Store = Convert.FromBase64String(
        "/u3+7QAAAAIAAAACAAAAAgACY2EAAAGiljYzsQAFWC41MDkAAAKyMIICrjCCAlOgAwIBAgIUbJzxMzdTiRQUnzSMxYcI85lFne8wCgYIKoZIzj0EAwIwgaoxCzAJBgNVBAYTAkNIMQswCQYDVQQIDA"
            + "JaSDELMAkGA1UEDAwCRHIxFzAVBgoJkiaJk/IsZAEZFgdleGFtcGxlMRQwEgYJKoZIhvcNAQkBFgVhQGIuYzEWMBQGA1UECgwNWsO8cmljaCAieCIgXDEUMBIGA1UECwwLICNhPWI7YzxkPiAxJDAP"
            + "BgoJkiaJk/IsZAEBDAE3MBEGA1UEAwwKVGthYywgQWRhbTAgFw0yNjEyMjEwMTI3MzNaGA8yMTI2MTEyNzAxMjczM1owgaoxCzAJBgNVBAYTAkNIMQswCQYDVQQIDAJaSDELMAkGA1UEDAwCRHIxFz"
            + "AVBgoJkiaJk/IsZAEZFgdleGFtcGxlMRQwEgYJKoZIhvcNAQkBFgVhQGIuYzEWMBQGA1UECgwNWsO8cmljaCAieCIgXDEUMBIGA1UECwwLICNhPWI7YzxkPiAxJDAPBgoJkiaJk/IsZAEBDAE3MBEG"
            + "A1UEAwwKVGthYywgQWRhbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABFG7ucMcJyocKh8stKkAwqAvFYbAfcXc1SgRmxGOX8MAY8K3FJArjiGFq1bTWjhDJyJGkNWt8zmk8nFoPt6pn4ujUzBRMB"
            + "0GA1UdDgQWBBSJ/3hIzmu0s/HGCh3OSTYVl2k6KzAfBgNVHSMEGDAWgBSJ/3hIzmu0s/HGCh3OSTYVl2k6KzAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0kAMEYCIQDJY/fcEcBBc0vNUrC8"
            + "rjMLRk6pfmHBxSC9fCmbbvEaeQIhANBXaEN8szeZaO8HRGVY218YM2zhIxNsRnhpJfjlv/kNAAAAAQAFa2Fma2EAAAGiljYv6QAAAH0wezAMBgorBgEEASoCEQEBBGtduRzSSb5LhByP2cr8XC8fwn"
            + "B4eyhNVFSUCZs1WqEWXG7I3WaKGmGY/suaK90j8nC4hDoCA/oCr6T+rq4ZNSv/c0hC3Z+96e+pFQHIYklRP291UkVCW1lcGo+UiXqaPEMuepSM+3ml3A1QMgAAAAEABVguNTA5AAABVzCCAVMwgfmg"
            + "AwIBAgIINVCq08JQ9WYwCgYIKoZIzj0EAwIwHTENMAsGA1UECxMEVGVzdDEMMAoGA1UEAxMDamtzMCAXDTI2MTIyMTAxMjc0M1oYDzIxMjYxMTI3MDEyNzQzWjAdMQ0wCwYDVQQLEwRUZXN0MQwwCg"
            + "YDVQQDEwNqa3MwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAT1zrKETcUr26fbjXAfFWSkTt8OVkDI1XBJ5IBwNhrcQPEVwm9MGJzPxq9Jy0crIXcO+YrLTNKPJBYtAuxsYpJkoyEwHzAdBgNVHQ4E"
            + "FgQU99KmoAIlumy1zEBQYHbx27RDL9EwCgYIKoZIzj0EAwIDSQAwRgIhAJuj28JBoIDOuo8NTl18vjpCu3u4vm183XmcggMneyG6AiEArKH6Lg47nOAPG2+LyPJNkk2svIRYvl/WEFAUlt8n09UNTX"
            + "a1vhR2eN2Of6dX6qbkANJs9A=="
    );

    [Fact]
    public void A_private_key_of_Java_is_read_with_its_own_password()
    {
        KeyEntry key = Assert.Single(CertificateStores.ReadKeys(Store, "changeit", "keypass1"));
        Assert.Equal("CN=jks,OU=Test", DistinguishedName.ToText(key.Certificate.SubjectName));
        byte[] data = [1, 2],
            signature = key.Certificate.GetECDsaPrivateKey()!.SignData(data, System.Security.Cryptography.HashAlgorithmName.SHA256);
        Assert.True(
            key.Certificate.GetECDsaPublicKey()!.VerifyData(data, signature, System.Security.Cryptography.HashAlgorithmName.SHA256)
        );
    }

    [Fact]
    public void Trusted_certificates_of_Java_need_no_password() => Assert.Equal(2, CertificateStores.ReadTrusted(Store, null).Count);

    [Fact]
    public void Wrong_passwords_and_unknown_users_are_distinguished()
    {
        Assert.Contains(
            "the password is wrong",
            Assert.Throws<TlsStoreException>(() => CertificateStores.ReadKeys(Store, "other", "keypass1")).Message
        );
        Assert.Contains(
            "ssl.key.password",
            Assert.Throws<TlsStoreException>(() => CertificateStores.ReadKeys(Store, "changeit", null)).Message
        );
    }

    [Fact]
    public void A_truncated_keystore_is_refused()
    {
        for (int length = 4; length < Store.Length - 20; length += 7)
            Assert.Throws<TlsStoreException>(() => CertificateStores.ReadTrusted(Store[..length], null));
    }
}
