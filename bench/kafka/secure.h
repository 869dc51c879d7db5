/* TLS and a login for the sockets of wire.h. Both are on if KLOAD_PASSWORD has the password of admin. The server's certificate is not checked. */
#include <openssl/hmac.h>
#include <openssl/ssl.h>

enum { SASL_HANDSHAKE = 17, SASL_AUTHENTICATE = 36, SOCKETS_MAX = 2 * LINKS_MAX, DIGEST_BYTES = 32, TEXT_BYTES = 512 };

static SSL *session_of[SOCKETS_MAX];

static void transmit(int to);
static void receive(int from);

static int send_all(int to, const uint8_t *bytes, long count)
{
    return (session_of[to] ? SSL_write(session_of[to], bytes, count) : send(to, bytes, count, MSG_NOSIGNAL)) == count;
}

static int receive_all(int from, uint8_t *bytes, long count)
{
    for (long got; count > 0; bytes += got, count -= got) {
        got = session_of[from] ? SSL_read(session_of[from], bytes, count) : recv(from, bytes, count, MSG_WAITALL);
        if (got <= 0) return 0;
    }
    return 1;
}

/* Sets `revents` of the links that have an answer. OpenSSL reads ahead, so the kernel does not know of all of them. */
static inline void await_answers(double seconds)
{
    int buffered = 0;
    for (int l = 0; l < link_count; l++) {
        SSL *session = session_of[polled[l].fd];
        polled[l].revents = session && SSL_has_pending(session);
        buffered += polled[l].revents;
    }
    if (!buffered) ppoll(polled, link_count, &(struct timespec){seconds, (seconds - (long)seconds) * 1e9}, NULL);
}

/* Sends one message of SCRAM, and replaces it by the answer. */
static void exchange(int server, char *text)
{
    begin(SASL_AUTHENTICATE, 0); put(4, strlen(text)); out = mempcpy(out, text, strlen(text));
    transmit(server); receive(server);
    long error = get(2);
    if (error) fail("the login was refused", error);
    skip(2, 1);
    int length = get(4);
    snprintf(text, TEXT_BYTES, "%.*s", length, in);
}

/* SCRAM-SHA-256, as RFC 5802 describes it. */
static void log_in(int server, const char *password)
{
    static const char greeting[] = "n=admin,r=anonceforbenchmarksonly";
    char challenge[TEXT_BYTES], nonce[200], salt_text[100], reply[TEXT_BYTES], signed_text[3 * TEXT_BYTES];
    uint8_t salt[100], salted[DIGEST_BYTES], client_key[DIGEST_BYTES], stored_key[DIGEST_BYTES], proof[DIGEST_BYTES];
    int iterations;

    begin(SASL_HANDSHAKE, 1); put_text("SCRAM-SHA-256");
    transmit(server); receive(server);
    sprintf(challenge, "n,,%s", greeting);
    exchange(server, challenge);
    if (sscanf(challenge, "r=%199[^,],s=%99[^,],i=%d", nonce, salt_text, &iterations) != 3) fail("the challenge is unreadable", 0);

    EVP_DecodeBlock(salt, (uint8_t *)salt_text, strlen(salt_text));
    PKCS5_PBKDF2_HMAC(password, -1, salt, strcspn(salt_text, "=") * 3 / 4, iterations, EVP_sha256(), DIGEST_BYTES, salted);
    HMAC(EVP_sha256(), salted, DIGEST_BYTES, (uint8_t *)"Client Key", 10, client_key, NULL);
    EVP_Digest(client_key, DIGEST_BYTES, stored_key, NULL, EVP_sha256(), NULL);

    int length = sprintf(reply, "c=biws,r=%s", nonce);
    int signed_length = sprintf(signed_text, "%s,%s,%s", greeting, challenge, reply);
    HMAC(EVP_sha256(), stored_key, DIGEST_BYTES, (uint8_t *)signed_text, signed_length, proof, NULL);
    for (int i = 0; i < DIGEST_BYTES; i++) proof[i] ^= client_key[i];
    length += sprintf(reply + length, ",p=");
    EVP_EncodeBlock((uint8_t *)reply + length, proof, DIGEST_BYTES);
    exchange(server, reply);
}

static void secure(int server)
{
    static SSL_CTX *context;
    const char *password = getenv("KLOAD_PASSWORD");
    if (server >= SOCKETS_MAX) fail("too many sockets", server);
    if (!password) return;
    if (!context) {
        context = SSL_CTX_new(TLS_client_method());
        SSL_CTX_set_read_ahead(context, 1);
        SSL_CTX_set_default_read_buffer_len(context, 256 << 10);
    }
    session_of[server] = SSL_new(context);
    SSL_set_fd(session_of[server], server);
    if (SSL_connect(session_of[server]) != 1) fail("the TLS handshake failed", 0);
    log_in(server, password);
}
