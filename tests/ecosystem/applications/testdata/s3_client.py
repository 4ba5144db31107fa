"""Uses the S3 server at argv[1] through boto3, and prints the result of each step as JSON."""

import io
import json
import random
import sys
import time
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

endpoint = sys.argv[1]
s3 = boto3.client(
    "s3", endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id="test-id", aws_secret_access_key="test-secret",
    # A retry would hide a failure of the first request for a URL.
    config=Config(signature_version="s3v4", s3={"addressing_style": "path"}, retries={"total_max_attempts": 1}),
)


def get(key, **options):
    try:
        response = s3.get_object(Bucket="bucket", Key=key, **options)
    except ClientError as error:
        return str(error.response["ResponseMetadata"]["HTTPStatusCode"])
    return f"{response.get('ContentRange', '')} {response['Body'].read().decode()}".strip()


def download(key):
    file = io.BytesIO()
    s3.download_fileobj("bucket", key, file)
    return file.getvalue()


def presign(operation, key, seconds=600):
    return s3.generate_presigned_url(operation, {"Bucket": "bucket", "Key": key}, ExpiresIn=seconds)


def fetch(url, method="GET", body=None):
    try:
        response = urlopen(Request(url, body, {"Content-Type": "text/plain"} if body else {}, method=method))
    except HTTPError as error:
        response = error
    return f"{response.status} {response.read().decode()}"


results = {}
results["head"] = "{ContentLength} bytes {ETag} {LastModified}".format(**s3.head_object(Bucket="bucket", Key="head"))
results["range"] = get("range", Range="bytes=4-9")
results["download"] = download("download").decode()
results["unsigned"] = fetch(f"{endpoint}/bucket/download")
etags = {item["Key"]: item["ETag"].strip('"') for item in s3.list_objects_v2(Bucket="bucket")["Contents"]}
results["list"] = str(sorted(etags.items()))
results["condition"] = get("condition", IfNoneMatch=f'"{etags["condition"]}"')

results["missing"] = get("new")
versions = []
for content in b"first", b"second":
    s3.put_object(Bucket="bucket", Key="new", Body=content)
    versions.append(get("new"))
results["overwrite"] = " ".join(versions)
s3.delete_object(Bucket="bucket", Key="new")
results["delete"] = get("new")

# boto3 transfers more than 8 MiB in parallel parts.
large = random.randbytes(9 << 20)
s3.upload_fileobj(io.BytesIO(large), "bucket", "large")
results["multipart"] = "intact" if download("large") == large else "damaged"

results["presigned head"] = fetch(presign("head_object", "presigned-head"), "HEAD")
results["presigned put"] = fetch(presign("put_object", "put"), "PUT", b"uploaded") + get("put")

# On a busy machine, a URL can expire before its first use.
for seconds in 2, 8, 32:
    url = presign("get_object", "presigned", seconds)
    results["presigned"] = fetch(url)
    if results["presigned"].startswith("200"):
        break
time.sleep(seconds + 1)
results["expired"] = fetch(url)

json.dump(results, sys.stdout)
